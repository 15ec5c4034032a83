-- The table reserve holds space that nodes give back when the disk is full. It has pages but no
-- rows, so a dump has none of its data, and it is unlogged, so a standby has none either.
-- It is dropped, since a truncation adds a row to pg_class, which may need a new page.
--
-- The function returns false, and leaves the reserve as it was, unless the new one fits with
-- 2 MiB to spare. It drops its tables then, and the caller must commit: after a crash that
-- follows the rollback of a new unlogged table, PostgreSQL's first start can fail.
create function resize_reserve(bytes bigint) returns boolean language plpgsql
security definer set search_path from current set lock_timeout = '100ms' as $$
begin
  if bytes = 0 then
    drop table if exists reserve;
    return true;
  end if;
  begin
    lock table reserve; -- a dump holds a lock on it, so fail before there is a new table
  exception when undefined_table then
  end;
  create unlogged table reserve_next (filler bigint) with (fillfactor = 10, autovacuum_enabled = off, vacuum_truncate = off);
  create unlogged table reserve_margin (filler bigint) with (fillfactor = 10);
  begin
    insert into reserve_next select generate_series(1, bytes / 8192 * 22); -- 22 rows fill a tenth of a page
    insert into reserve_margin select generate_series(1, 256 * 22);
    raise 'undo the rows, and keep their pages';
  exception
    when raise_exception then
    when disk_full then
      drop table reserve_next, reserve_margin;
      return false;
  end;
  drop table if exists reserve, reserve_margin;
  alter table reserve_next rename to reserve;
  return true;
end $$;

-- What all nodes know of a full disk. Its one row changes within its page.
create table full_disk (
  one      boolean primary key default true check (one),
  draining timestamptz,               -- since when nodes refuse new data; null while they take it
  since    timestamptz,               -- only a later vacuum ends the draining; null once the reserve is back
  bytes    bigint not null default 0, -- the largest backlog that the tables of messages are known to take
  refill   timestamptz not null default '-infinity'); -- no node tries a refill before
insert into full_disk default values;

-- The table reserve holds space that nodes give back when the disk is full. It has pages but no
-- rows, so a dump has none of its data, and it is unlogged, so a standby has none either.
-- It is dropped, since a truncation adds a row to pg_class, which may need a new page.
create function resize_reserve(bytes bigint) returns void language plpgsql
security definer set search_path from current set lock_timeout = '100ms' as $$
begin
  drop table if exists reserve; -- a dump holds a lock on it
  if bytes = 0 then
    return;
  end if;
  create unlogged table reserve (filler bigint) with (fillfactor = 10, autovacuum_enabled = off, vacuum_truncate = off);
  begin
    insert into reserve select generate_series(1, bytes / 8192 * 22); -- 22 rows fill a tenth of a page
    raise 'undo the rows, and keep their pages';
  exception when raise_exception then
    return;
  end;
end $$;

-- What all nodes know of a full disk. Its one row changes within its page.
create table full_disk (
  one      boolean primary key default true check (one),
  draining timestamptz,               -- since when nodes refuse new data; null while they take it
  since    timestamptz,               -- only a later vacuum ends the draining; null once the reserve is back
  bytes    bigint not null default 0, -- the largest backlog that the tables of messages are known to take
  refill   timestamptz not null default '-infinity'); -- no node tries a refill before
insert into full_disk default values;

-- For the roles that serve already.
do $$
declare
  server regrole;
begin
  for server in select grantee from pg_class, aclexplode(relacl)
      where oid = 'pulse'::regclass and privilege_type = 'INSERT' and grantee <> 0 loop
    execute format('grant execute on function resize_reserve to %s', server);
  end loop;
end $$;

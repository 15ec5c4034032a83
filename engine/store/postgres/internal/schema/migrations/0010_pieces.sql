-- The pieces of large bodies. A body belongs either to the one message whose meta names
-- it, or to a row of upload. So a message moves without touching its pieces.
create table piece (body uuid, n bigint, data bytea not null, primary key (body, n));
alter table piece alter data set storage external;

-- Bodies that no message has: not yet, or no longer. Who changes a body locks its row here.
create table upload (
  body   uuid primary key,
  queue  bigint not null default 0, -- whose send may take it; 0 once it has ended
  pieces bigint not null default 0,
  bytes  bigint not null default 0,
  until  bigint not null);          -- from then on a sweep deletes its pieces
create index upload_end on upload (until) where until > 0;

alter table piece set (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000, vacuum_truncate = off,
  toast.autovacuum_vacuum_scale_factor = 0, toast.autovacuum_vacuum_threshold = 50000, toast.autovacuum_vacuum_cost_delay = 0,
  toast.vacuum_truncate = off, toast.vacuum_index_cleanup = on);
alter table upload set (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000, vacuum_truncate = off);

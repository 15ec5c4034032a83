-- Times are Unix milliseconds. What users write is bytea, since text refuses zero bytes.
-- Every second index is partial, so that the planner cannot take it for a look-up by key.

-- The newest version of a queue counts. Each commit adds one and deletes the one before:
-- a row that is updated in place gets slower with each version that vacuum cannot remove.
create table state (
  queue   bigint, -- the queue's number
  version bigint,
  token   bigint not null, -- random: a database that was set back uses versions again
  epoch   bigint not null, -- the key of the queue's rows; a purge takes a new one
  latest  bigint not null, -- the time of the commit
  bytes   bigint not null,
  data    bytea not null,  -- rules.State, whole
  primary key (queue, version));

-- A message is written once and deleted once.
create table message (
  epoch   bigint,
  id      bigint,
  arrived bigint not null,
  sent    bigint,           -- of a dead letter that is older than its arrival
  grp     uuid,             -- on a FIFO queue: the hash of its group
  origin  bytea,            -- of a dead letter: rules.Origin
  meta    bytea not null,
  body    bytea not null,
  primary key (epoch, id));
create index message_run  on message (epoch, grp, id) where grp is not null;
create index message_aged on message (epoch, sent, id) where sent is not null;
alter table message alter body set storage external;

-- What has happened to a message since. A message without a row is visible.
create table delivery (
  epoch    bigint,
  id       bigint,
  due      bigint,          -- while it is delayed or in flight
  stamp    bigint not null, -- random, new with each receive
  first    bigint not null, -- the first receive in this queue
  received bigint not null, -- the last one
  previous bigint not null, -- the one before it
  receives bigint not null, -- in this queue
  place    smallint not null, -- rules.Place: 1 delayed, 2 in flight, 3 ready, 4 late
  touched  boolean not null,  -- the deadline was changed since the last receive
  grp      uuid,              -- on a standard queue: the hash of its group
  list     uuid,              -- on a standard queue, while it is visible: rules.Message.ListKey
  primary key (epoch, id));
create index delivery_due  on delivery (epoch, due, id) where due is not null;
create index delivery_list on delivery (epoch, list, id) where list is not null;

-- Message groups. The newest version counts, as in state. An empty group keeps its row
-- for a while: a look-up that finds nothing walks all versions that vacuum has left.
create table grp (
  epoch   bigint,
  grp     uuid,
  version bigint,
  head    bigint not null, -- no member has a lower id
  members bigint not null, -- FIFO: all messages. Standard: the ready ones
  hidden  bigint not null, -- FIFO: delayed or in flight. Standard: in flight
  turn    bigint,          -- its place in line, while a receive can take from it
  emptied bigint,
  primary key (epoch, grp, version));
create index grp_line  on grp (epoch, turn) where turn is not null;
create index grp_empty on grp (emptied) where emptied is not null;

-- What a FIFO queue remembers for five minutes: deduplication ids and receive attempts.
create table memo (
  generation bigint, -- at / rules.MemoSpan
  epoch      bigint,
  key        uuid,
  version    bigint,
  at         bigint not null,
  value      bytea not null,
  -- The end of a deduplication id's window; null for five minutes after "at". An id that
  -- outlives its generation and the next has a copy in every second one.
  until      bigint,
  primary key (generation, epoch, key, version));

-- When a queue needs a sweep at the latest. A queue has at most one row.
create table alarm (at bigint, queue bigint, primary key (at, queue));

-- The closed minutes of the last hour: codec.Minute.
create table minute (queue bigint, minute bigint, figures bytea not null, primary key (queue, minute));
create index minute_old on minute (minute, queue) where minute > 0;

-- Epochs whose rows wait to be deleted.
create table garbage (
  epoch   bigint,
  at      bigint default extract(epoch from clock_timestamp()) * 1000, -- its last step, by the database's clock
  next_id bigint not null default 0, -- where the next step begins
  next_grp uuid not null default '00000000-0000-0000-0000-000000000000',
  primary key (at, epoch));

-- Queue numbers and epochs.
create sequence number;

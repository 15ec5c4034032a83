-- The nodes that serve. Each renews its row every few seconds, and is alive until it expires.
create table node (
  id      bigint primary key, -- random, new with each start
  name    text not null,      -- host and process, for people
  version text not null,      -- of the program
  schema  int not null,       -- the newest migration that the program knows
  listens boolean not null,   -- NOTIFY reaches it
  revision bigint not null default 0, -- it knows the queues as of this revision
  expires timestamptz not null);

-- The move tasks of a source. The newest version counts, as in state, and is written
-- under the source's lock.
create table move (
  queue   bigint,
  version bigint,
  stepped bigint not null, -- the time of the commit
  due     bigint not null, -- of the active task's next step; 0 for at once
  tasks   bytea not null,  -- JSON, the newest first
  primary key (queue, version));

-- The sources that have an active task.
create table moving (queue bigint primary key);

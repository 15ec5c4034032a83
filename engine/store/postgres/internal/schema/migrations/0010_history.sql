-- The minutes, hours and days of each queue, packed into blocks: see codec.Block. Step is the
-- minutes of one point, and start counts minutes from 1970.
create table history (queue bigint, step bigint, start bigint, points bytea not null, primary key (queue, step, start));

-- The minutes, hours and days of each queue, packed into blocks. The table has row ids, since
-- rows without them spill into an overflow page from 1 KB on.
CREATE TABLE history (
  queue  INTEGER NOT NULL,
  step   INTEGER NOT NULL, -- the minutes of one point
  start  INTEGER NOT NULL, -- in minutes since 1970
  points BLOB NOT NULL,    -- codec.Block
  PRIMARY KEY (queue, step, start)
) STRICT;

-- Minutes now leave when their queue's sweep rolls them up.
DROP INDEX minutes_age;

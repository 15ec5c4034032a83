-- From here on messages.body may hold any bytes. SQLite does not examine TEXT, so
-- the table stays as it is. Measure it with octet_length, and cast it before substr.

-- The size of the message's large body, NULL for none.
ALTER TABLE messages ADD COLUMN large INTEGER;

-- A large body belongs to a message or is an upload. An upload ends at due, and
-- the sweeper then removes it. A body that has lost its message has a due of 0.
CREATE TABLE bodies (
  id      BLOB PRIMARY KEY,
  message INTEGER,
  queue   INTEGER, -- number; only an upload has one
  due     INTEGER,
  pieces  INTEGER NOT NULL,
  bytes   INTEGER NOT NULL -- of the pieces, as they are stored
) STRICT, WITHOUT ROWID;

CREATE UNIQUE INDEX bodies_message ON bodies (message) WHERE message IS NOT NULL;
CREATE INDEX bodies_due ON bodies (due) WHERE due IS NOT NULL;

CREATE TABLE pieces (
  body   BLOB NOT NULL,
  number INTEGER NOT NULL, -- from 0
  data   BLOB NOT NULL,
  PRIMARY KEY (body, number)
) STRICT;

-- A receive sets aside what it cannot read. On a standard queue the state of the
-- delivery is then the negative of the message's data key. It counts as again.
CREATE INDEX deliveries_aside ON deliveries (queue) WHERE state < 0;

-- On a FIFO queue the group stays in line, with the negative of its turn. These
-- are the data key and the receives of its first message. With any other turn
-- they mean nothing.
ALTER TABLE groups ADD COLUMN data_key INTEGER;
ALTER TABLE groups ADD COLUMN receives INTEGER;
CREATE INDEX groups_aside ON groups (queue, data_key, receives) WHERE turn < 0;

-- From here on dedup.at is five minutes before the end of the id's window. With
-- the default window that is still the time of the send.

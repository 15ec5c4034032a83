-- bytes is the size of meta and body of the queue's messages. ledger holds its
-- totals and its open minute as engine/codec packs them, NULL before anything
-- was counted. revision numbers the commit that last wrote the row.
ALTER TABLE queue_state ADD COLUMN bytes INTEGER NOT NULL DEFAULT 0;
ALTER TABLE queue_state ADD COLUMN revision INTEGER NOT NULL DEFAULT 0;
ALTER TABLE queue_state ADD COLUMN ledger BLOB;

-- One pass in the order of the table. An index would jump all over the file,
-- and GROUP BY would sort a row for each message.
CREATE TEMP TABLE sizes (epoch INTEGER PRIMARY KEY, bytes INTEGER NOT NULL);
INSERT INTO sizes SELECT queue, octet_length(meta) + octet_length(body) FROM messages WHERE true
  ON CONFLICT DO UPDATE SET bytes = bytes + excluded.bytes;
UPDATE queue_state SET bytes = sizes.bytes FROM sizes WHERE sizes.epoch = queue_state.epoch AND number > 0;
DROP TABLE sizes;

-- The minutes in which a queue changed. Each queue has a ring of 64 slots, so a
-- new row replaces one that is over an hour old: slot is the queue's number
-- times 64, plus the minute modulo 64.
CREATE TABLE minutes (
  slot    INTEGER PRIMARY KEY,
  minute  INTEGER NOT NULL, -- since 1970
  figures BLOB NOT NULL
) STRICT;

-- oldest: 2
-- This removes nothing but the first version's nodes. They would store plain text in a queue
-- that encrypts, fail on its messages, and leave the pieces of a deleted message behind.
-- Until it is applied, nodes refuse to make a data key or to store a piece.
select;

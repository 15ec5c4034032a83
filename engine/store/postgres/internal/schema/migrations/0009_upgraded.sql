-- oldest: 6
-- This removes nothing but older nodes. They would store the sends of a queue that has an upstream.
-- Those of the first version would also store plain text in a queue that encrypts, fail on its
-- messages, and leave the pieces of a deleted message behind.
-- Until it is applied, nodes refuse to add an upstream, and beside the first version also to make a
-- data key or to store a piece.
select;

-- oldest: 10
-- This removes nothing but older nodes. They would see only the first partition of a queue.
-- Until it is applied, every queue keeps one.
select;

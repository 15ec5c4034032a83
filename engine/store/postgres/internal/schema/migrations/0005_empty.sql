-- This was what 0007 is now: see 0003.
select;

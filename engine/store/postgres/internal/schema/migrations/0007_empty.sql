-- This was what 0009 is now: see 0003.
select;

-- This was what 0005 is now. A removal must follow all additions, or the first version's nodes
-- could not run during an upgrade.
select;

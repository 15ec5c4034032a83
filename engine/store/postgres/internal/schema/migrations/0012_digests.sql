-- oldest: 11, required
-- Since version 11, message.meta can end with the digest of the body. Version 10 must not open the
-- database, because it would treat such messages as corrupt.

-- Version 11 did not record when the store's clock got more than an hour ahead of the database's clock.
-- Retention periods count from that time, so assume that it has just happened.
update meta set doubted = greatest(doubted, (select max(latest) from state)) where ahead > 3600000;

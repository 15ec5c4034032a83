package storetest

// onePartitionTests expect what [engine.Store] promises only within a partition. With partitions
// the walk, too, leaves the order of standard queues open, and starts only the move tasks whose
// outcome does not depend on it.
var onePartitionTests = []string{
	// Oldest first
	"Order/OldestFirst", "Order/ThirdReturnByDeadline", "Order/ThirdReturnRanksLast", "Order/ThirdReturnIsNotStarved",
	"Bounds/SearchKeepsWhatItFound", "Reopen/UnfinishedGarbage", "Steps/DueInOrder/Plain", "Steps/DueInOrder/ManyGroups",
	"Moves/OriginUnknown", "MovePace/LaterArrivalsStay", "MovePace/Many",
	// Fairness between groups
	"Fair/QuietGoFirst", "Fair/GroupsComeLate", "Fair/ManyQuietGroups", "Fair/EachSideOldestFirst", "Fair/TwoNoisyGroups",
	"Fair/BeginsAgain", "Fair/EndsWithTheHolding", "Fair/FromThirtyOn", "Fair/MoreThanATenth", "ReopenFIFO/Fair", "Unreadable/NoisyGroup",
	// Limits
	"ByteLimits/AtOnce", "Reports/RoomUnderTheLimit", "Receive/Memory",
	// The peaks of a history
	"Points/Minutes", "Points/SixteenMonths",
}

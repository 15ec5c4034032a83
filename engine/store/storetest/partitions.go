package storetest

// onePartitionTests lists the tests of guarantees that [engine.Store] gives only within a partition. With
// several partitions, the randomized test also accepts any order in standard queues, and starts only move
// tasks whose outcome does not depend on that order.
var onePartitionTests = []string{
	// Oldest first
	"Order/OldestFirst", "Order/ThirdReturnByDeadline", "Order/ThirdReturnRanksLast", "Order/ThirdReturnIsNotStarved",
	"Bounds/SearchKeepsWhatItFound", "Reopen/UnfinishedGarbage", "Steps/DueInOrder/Plain", "Steps/DueInOrder/ManyGroups",
	"Moves/OriginUnknown", "MoveRate/LaterArrivalsStay", "MoveRate/Many",
	// Fairness between groups
	"Fair/QuietGoFirst", "Fair/GroupsComeLate", "Fair/ManyQuietGroups", "Fair/OldestFirstWithinClass", "Fair/TwoNoisyGroups",
	"Fair/BecomesNoisyAgain", "Fair/QuietAgainWhenNotInFlight", "Fair/NoisyFromThirtyInFlight", "Fair/NoisyAboveOneTenth", "ReopenFIFO/Fair", "Unreadable/NoisyGroup",
	"Flood/FromAHundredVisible", "Flood/AboveOneTenth", "Flood/NeverStarves", "Flood/FloodsAlternate", "Flood/GoesBeforeFailingMessages",
	// Limits
	"ByteLimits/ConcurrentSends", "Reports/InFlightCapacityFreed", "Receive/Memory",
	// The peaks of a history
	"Points/Minutes", "Points/SixteenMonths",
}

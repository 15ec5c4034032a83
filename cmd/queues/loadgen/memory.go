package loadgen

// Memory is what a process holds in RAM, in bytes.
type Memory struct {
	// Resident is VmRSS. Anonymous is the part not backed by files.
	Resident, Anonymous int64
}

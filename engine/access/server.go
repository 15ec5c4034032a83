package access

// Server is the identity of the server when it applies its own queues file. No policy binds
// it, so the file can mend a policy that locks everybody out. No door may use it.
type Server struct{}

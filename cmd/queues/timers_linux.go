package main

// The Go runtime's sysmon thread wakes every 20 µs while any thread is in a long system call or cgo call,
// and takes that thread's P. Under load that is always the case, because an fsync takes hundreds of
// microseconds. With the default timer slack of 50 µs, sysmon ran 14,000 times per second and used 6.6% of
// the server's time. The writer also returned from syncs without a P.
//
// Timer slack is how late the kernel may end a sleep, to coalesce wakeups. Threads
// inherit it, and sysmon starts before any Go code runs, so a C constructor raises it.
// The server's other timers need only millisecond precision.
//
// If GOMAXPROCS is set, the writer gets no extra P (see addProcessor), so sysmon must
// stay fast.
//
// With 64 senders of 1 KB, CPU per send fell from 49.6 to 46.5 µs. With one sender, p50
// fell from 326 to 289 µs (medians of alternating runs on a quiet machine).

/*
#include <stdlib.h>
#include <sys/prctl.h>

__attribute__((constructor)) static void queues_timer_slack(void) {
	const char *processors = getenv("GOMAXPROCS");
	if (processors == NULL || *processors == '\0')
		prctl(PR_SET_TIMERSLACK, 500000UL, 0, 0, 0); // in nanoseconds
}
*/
import "C"

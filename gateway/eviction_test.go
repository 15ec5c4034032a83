package gateway

import (
	"net"
	"net/http"
	"testing"
	"time"
)

// idleConnection returns both ends of a known connection that has been idle for a minute. Nothing reads it.
func idleConnection(t *testing.T) (server *countedConn, client net.Conn) {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	client, err = new(net.Dialer).DialContext(t.Context(), "tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	accepted, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	server = newConn(accepted, &limitedListener{conns: newConnections(Limits{MaxConnections: 1})}, false)
	t.Cleanup(server.evict)
	server.isKnown.Store(true)
	trackState(server, http.StateIdle)
	server.opened = server.opened.Add(-time.Minute)
	return server, client
}

func TestEvictionSparesARequestThatHasJustBegun(t *testing.T) {
	t.Parallel()
	conn, _ := idleConnection(t)
	beginRequest := func(*countedConn, time.Duration) bool {
		trackState(conn, http.StateActive)
		return true
	}
	if conn.conns.closeLongestIdle(beginRequest) {
		t.Error("the connection was closed during a request")
	}
}

func TestEvictionSparesAnUnreadRequest(t *testing.T) {
	t.Parallel()
	conn, client := idleConnection(t)
	if _, err := client.Write([]byte("POST")); err != nil {
		t.Fatal(err)
	}
	if _, err := conn.Read(make([]byte, 1)); err != nil { // waits until the request has arrived
		t.Fatal(err)
	}
	if conn.conns.closeIdle(minIdle) {
		t.Fatal("the connection was closed with an unread request")
	}
	conn.isKnown.Store(false)
	if !conn.conns.closeIdle(minIdle) {
		t.Error("an unknown client has kept its connection by sending data")
	}
}

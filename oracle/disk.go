package oracle

// NoLimit is the size that removes a limit set by [Disk.LimitFiles].
const NoLimit = -1

// Disk is implemented by a node whose writes can be made to fail. The node must not be Shared.
// An error that wraps errors.ErrUnsupported means that this system or this kind of server does not allow it.
type Disk interface {
	// LimitFiles makes every write fail that would go beyond size bytes of a file, as on a full disk.
	// The limit ends with the server's process.
	LimitFiles(size int64) error

	// Obstruct makes a file in the node's directory impossible to open or replace, even for root, or puts it back as it was.
	Obstruct(name string, on bool) error
}

// ParentKiller is implemented by a node whose server can be killed while its children keep running.
type ParentKiller interface {
	// KillParent is Node.Kill without the processes that the server has forked. Node.Stop ends those.
	// An error that wraps errors.ErrUnsupported means that they cannot outlive this kind of server.
	KillParent() error
}

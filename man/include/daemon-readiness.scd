@NAME@ runs in the foreground. It is *ready* when it listens on its endpoint, and reports that through
*--ready-fd* and, if *$NOTIFY_SOCKET* is set, with _READY=1_ (*sd_notify*(3)).

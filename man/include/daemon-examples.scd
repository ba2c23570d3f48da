Under systemd, for member 1 of this host:

```
# systemctl enable --now @NAME@@1
$ journalctl -u @NAME@@1
```

By hand, waiting until it listens:

```
$ mkfifo ready
$ @NAME@ --config member-1/kv.toml --ready-fd 3 3>ready &
$ read <ready
```

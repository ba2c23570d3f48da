The log goes to stderr, one event a line: the time in UTC, the level, the event's name, then key=value pairs. A value with spaces,
quotes, *=* or control bytes is in double quotes, with \\" \\\\ and \\xNN as escapes. If stderr blocks or fails, the daemon keeps
serving. While blocked, it holds up to 1 MiB of lines, and later reports lost ones as _log\_lines\_dropped_.

```
2026-11-21T02:44:07.203118Z info listening daemon=@NAME@ member=1 endpoint=ipc:///run/kv/member-1/@NAME@ version=0.8.0
```

kv(1)

# NAME

kv - list kv's commands, run one, or show its manual page

# SYNOPSIS

*kv*++
*kv* _COMMAND_ [_ARGUMENT_...]++
*kv* *help* [_PAGE_]

# DESCRIPTION

For an overview of the store, see *kv*(7): run *kv help* or *man 7 kv*.

Without arguments, *kv* lists the commands by family.

*kv* _COMMAND_ runs *kv-*_COMMAND_ with the remaining arguments. It looks in *KV_BIN*, then in its own installation, then in
*PATH*. *kv* adds some milliseconds to each call, so call the commands directly in loops.

*kv help* _PAGE_ shows the manual page *kv-*_PAGE_, such as _get_ or _consistency_. *kv help toml* shows *kv.toml*(5).

# OPTIONS

; include help

# EXIT STATUS

The exit status is that of the command or of *man*(1). *kv* itself exits 2 for an unknown command or page, and 8 if a program
that it needs is not installed.

# EXAMPLES

```
$ kv put greeting hello
$ kv get greeting
$ kv help scan
```

# SEE ALSO

*kv*(7), *kv-cluster*(1)

kv-bench(1)

# NAME

kv-bench - measure operations a second and how long each takes

# SYNOPSIS

*kv-bench* [options]

# DESCRIPTION

Runs logical clients in one process, each with one operation in flight, and
prints how many operations were done, how many a second, and the
mean, median, 99th and 99.9th percentile and maximum of their latencies in microseconds:
in all, and by kind of operation. Failed operations are counted apart, by the exit code
that a command would have ended with; they are in no latency.

Without *--rate* each client begins its next operation when the one before is done. With it,
operations are due at even intervals whether the cluster keeps up or not; each latency counts
from when the operation was due, so that the time spent queueing is seen, and what was
due and could not be begun because all clients were busy is told at the end.

SIGINT or SIGTERM ends the run early. *kv-bench* waits for the operations in flight, prints the
figures, and then dies of that signal. The same signal again ends it at once.

These are the workloads; *a* to *f* are those of YCSB:

|[ *load*
:< Insert every record once, in order.
|  *a*
:  Half reads, half updates; some records far more often than others (zipfian, 0.99).
|  *b*
:  95 % reads, 5 % updates, zipfian.
|  *c*
:  Reads, zipfian.
|  *d*
:  95 % reads, the newest records most often, and 5 % inserts.
|  *e*
:  95 % scans of 1 to 100 records, zipfian, and 5 % inserts.
|  *f*
:  Half reads, half read-modify-writes (a get, then a put with its context), zipfian.
|  *g*
:  Scans of one key group, every group as often as another. It needs *--group-size*.
|  *put*
:  Updates, every record as often as another.
|  *get*
:  Reads, every record as often as another.
|  *pair*
:  Transactions that update two random records. The keyspace needs *--transactions*.
|  *transfer*
:  A snapshot of two random records, and then a transaction that swaps their values. It is repeated after a conflict.
|  *change*
:  Read-modify-writes, every record as often as another; with *--records 1* all of one key. In a linearizable
   keyspace one that lost a race begins anew, and its latency counts from its first try.

Run *load* first, with the same number of records: a read of a record that is not there
counts as an error of exit code 1. Keys are *bench:* and twelve digits; values are random
bytes, which do not compress. Nothing is removed at the end: use a keyspace of its own.

# OPTIONS

*--workload* _NAME_
	What to do (a).

*--records* _N_
	How many records there are, or *load* shall make (10000).

*--value-bytes* _V_
	The size of a value (1000).

*--group-size* _G_
	Name the records *bench:*_GROUP_/_RECORD_, with _G_ records in each group; _G_ is at most 4,000. Give *load* and the later runs the same _G_.
	The records of a group share a partition only in a keyspace that was created with *--group-by /*.

*--clients* _C_
	Logical clients (1).

*--threads* _T_
	Threads that share the clients (1). Without routing (*kv-network*(7)), the first
	prefers the first endpoint, the second the second, and so on.

*--connections* _N_
	Connections of each thread (1), up to 1000 and at most one a client. *ulimit -Hn* must allow
	them all. With routing, each stands for one connection to every member that it uses. Clients that share a connection send their requests
	together, which is much cheaper. With one connection a client, each is like a program of
	its own.

*--seconds* _S_
	How long to begin new operations (10; *load*: until all is loaded).

*--rate* _OPS_
	Begin so many operations a second, of all clients together.

*--r* _R_
	Replicas a read waits for, instead of the keyspace's number.

*--w* _W_
	Replicas a write waits for, instead of the keyspace's number.

*--json*
	Print one JSON object: the settings, _seconds_, _operations_,
	_operations_per_second_, _latency_us_ (_count_, _mean_, _p50_, _p99_, _p999_, _max_),
	the same for each of _verbs_, _errors_ by exit code, _missed_, and the _connections_ of all threads.

; include keyspace

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*0*
	Every operation was done.

*2*
	Bad usage or settings, no such keyspace, R or W above N: the run was ended early.

*1*, *3*, *4*, *6*, *7*
	Some operations failed in this way, the figures are printed all the same; of several
	the first of 7 2 6 4 3 1. 3 without figures: no coordinator answered.

*8*
	stdout cannot be written.

# EXAMPLES

```
$ kv-keyspace create bench
$ kv-bench --keyspace bench --workload load --records 100000 --clients 64
$ kv-bench --keyspace bench --workload a --records 100000 --clients 64 --seconds 30
$ kv-bench --keyspace bench --workload get --records 100000 --clients 64 --rate 5000
$ kv-keyspace create groups --group-by /
$ kv-bench --keyspace groups --workload load --group-size 50 --clients 64
$ kv-bench --keyspace groups --workload g --group-size 50
```

# SEE ALSO

*kv*(7), *kv-status*(1)

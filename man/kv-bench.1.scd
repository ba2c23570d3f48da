kv-bench(1)

# NAME

kv-bench - measure throughput and latency

# SYNOPSIS

*kv-bench* [options]

# DESCRIPTION

*kv-bench* runs logical clients in one process, each with one operation in flight. It prints the number and rate of operations,
and the mean, p50, p99, p99.9 and maximum of their latencies in microseconds, in total and for each kind. Failed operations have
no latency, and are counted by the exit code that a command would give.

Run the workload *load* first, with the same number of records, because reading a missing record is an error (code 1). Keys are
*bench:* and twelve digits, and values are random bytes. Nothing is removed afterwards, so use a separate keyspace.

After SIGINT or SIGTERM, *kv-bench* waits for the operations in flight, prints the results, and dies of that signal. A second
such signal ends it at once.

The workloads *a* to *f* are YCSB's, with zipfian keys (0.99) except in *d*. The later ones choose keys uniformly.

|[ *load*
:< Inserts of every record, in order.
|  *a*
:  Half reads, half updates.
|  *b*
:  95 % reads, 5 % updates.
|  *c*
:  Reads.
|  *d*
:  95 % reads, mostly of the newest records, and 5 % inserts.
|  *e*
:  95 % scans of 1 to 100 records, and 5 % inserts.
|  *f*
:  Half reads, half read-modify-writes (a get, then a put with its context).
|  *g*
:  Scans of one key group. It needs *--group-size*.
|  *put*
:  Updates.
|  *get*
:  Reads.
|  *pair*
:  Transactions that update two records. The keyspace must be cp.
|  *transfer*
:  A snapshot of two records, then a transaction that swaps their values. It is retried after a conflict.
|  *change*
:  Read-modify-writes. In a cp keyspace, one is retried after a conflict, and its latency includes the retries.

# OPTIONS

*--workload* _NAME_
	The workload. Default: _a_.

*--records* _N_
	The number of records. Default: 10000.

*--value-bytes* _V_
	The size of a value. Default: 1000.

*--group-size* _G_
	Name the records *bench:*_GROUP_/_RECORD_, with _G_ records, at most 4,000, in each group. Use the same _G_ for *load* and
	later runs. A group shares a partition only in a keyspace with *--group-by /*.

*--clients* _C_
	The number of logical clients. Default: 1.

*--threads* _T_
	The number of threads that share the clients. Without routing (*kv-network*(7)), each prefers another endpoint, in order.
	Default: 1.

*--connections* _N_
	The connections of each thread, at most 1000 and one for each client; *ulimit -Hn* must allow them all. With routing, each
	stands for up to one to every member. Clients that share a connection batch their requests, which is much cheaper. Default: 1.

*--seconds* _S_
	How long to start new operations. Default: 10, and no limit for *load*.

*--rate* _OPS_
	Schedule _OPS_ operations a second in total, whether the cluster keeps up or not. Each latency counts from the scheduled
	time, and operations that found no free client are reported as missed. By default, each client runs as fast as it can.

*--r* _R_, *--w* _W_
	Override the keyspace's R or W.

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
	All operations succeeded.

*2*
	Bad usage or settings, no such keyspace, or R or W above N. The run ends early.

*1*, *3*, *4*, *6*, *7*
	Some operations failed with this code; of several, the first of 7, 2, 6, 4, 3, 1 applies. The results are still printed,
	unless no coordinator answered (3).

*8*
	stdout cannot be written.

# EXAMPLES

```
$ kv-keyspace create bench
$ kv-bench --keyspace bench --workload load --records 100000 --clients 64
$ kv-bench --keyspace bench --workload a --records 100000 --clients 64 --seconds 30
$ kv-bench --keyspace bench --workload get --records 100000 --clients 64 --rate 5000
```

# SEE ALSO

*kv*(7), *kv-status*(1)

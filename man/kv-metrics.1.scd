kv-metrics(1)

# NAME

kv-metrics - print every member's counters for Prometheus

# SYNOPSIS

*kv-metrics* [options]

# DESCRIPTION

Asks all members how they are and prints every number in Prometheus's text format. A metric's name is
the way to the number in the member's status: *kv\_node\_mints{member="1"}*. A yes is 1, a no is 0.
*kv\_up* says of each member whether it has answered.

*kv\_node\_start\_judged* and *kv\_gossip\_start\_judged* are 1 once the voters have confirmed that daemon's start.
*kv\_node\_verdict\_is\_overdue* is 1 while a kv-node has waited more than three seconds for that.

*kv\_node\_log\_failed* is 1 after a failed write or sync of the commit log, and *kv\_gossip\_store\_failed* is 1 while a kv-gossip cannot
store its votes. *kv\_node\_sync\_us\_total* is the time of all log syncs, and *kv\_node\_sync\_us\_recent* is their mean in the last
five to ten seconds, both in microseconds. Lists of partitions, latency histograms and the answer times of replicas are left out.

*kv\_coordinator\_watchers* is the number of watchers (*kv-watch*(1)) whose polls a coordinator is serving, and *kv\_node\_watchers* is the
number of polls that wait at a kv-node.

Counters begin at 0 when their daemon starts. Names stay; new ones may come.

# OPTIONS

*--http*
	Answer one HTTP request on stdin and stdout. The unit _kv-metrics.socket_ starts it so for each
	connection to 127.0.0.1, port 9707, up to 64 at a time. If no request comes within two seconds, it exits 2.

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*0*
	At least one coordinator answered.

*2*
	Bad usage or settings.

*3*
	No coordinator answered.

; include exit-denied

*8*
	stdout cannot be written.

# EXAMPLES

```
$ kv-metrics | grep kv_coordinator_puts
$ systemctl enable --now kv-metrics.socket && curl -s 127.0.0.1:9707
```

# SEE ALSO

*kv-status*(1), *kv-scale*(1), *kv*(7)

kv-metrics(1)

# NAME

kv-metrics - print the metrics of the cluster for Prometheus

# SYNOPSIS

*kv-metrics* [options]

# DESCRIPTION

kv-metrics asks all members, and prints the whole cluster's metrics in Prometheus's text format. It needs the role _monitor_.
_/usr/share/doc/kv/metrics.md_ describes every metric. Released names do not change.

The first run may lack the sizes of some keyspaces, which are counted only on demand.

*kv-http*(8) serves the same metrics at _/metrics_. The recipe "Monitor" in _/usr/share/doc/kv/operations.md_ sets up scraping, alerts and a dashboard.

# OPTIONS

*--describe*
	Print the list of all metrics in Markdown, and exit. This needs no cluster.

*--http*
	Answer one HTTP request on stdin and stdout. The unit _kv-metrics.socket_ starts it so for each
	connection to 127.0.0.1, port 9707, up to 64 at a time. If no request comes within two seconds, it exits 2.

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*0*
	At least one coordinator answered, or *--describe* printed its list.

The other codes are as in *kv*(7).

# EXAMPLES

```
$ kv-metrics | grep ^kv_cluster_
$ systemctl enable --now kv-metrics.socket && curl -s 127.0.0.1:9707
```

# FILES

_/usr/share/kv/monitoring/kv-alerts.yml_
	Alert rules for Prometheus.

_/usr/share/kv/monitoring/kv-dashboard.json_
	A dashboard for Grafana.

# SEE ALSO

*kv-http*(8), *kv-status*(1), *kv-scale*(1), *kv*(7)

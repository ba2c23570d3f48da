// The answer of /console/status, for the type checker. Browsers do not load this file.

/**
 * @typedef {object} Member
 * @property {number} member
 * @property {string} dc
 * @property {string} rack
 * @property {string} host
 * @property {string} state Its state in the cluster map, such as `active` or `dead`.
 * @property {boolean} answers
 * @property {Record<string, boolean>} daemons Whether each runs.
 * @property {number} slots
 * @property {?number} keys This and what follows is null if the member has not told it.
 * @property {?number} disk_bytes
 * @property {?number} [disk_free_bytes]
 * @property {?string} [version] That of its kv-node.
 * @property {?boolean} disk_is_full
 * @property {?number} hints
 * @property {?number} owed
 * @property {?number} refilling
 * @property {?number} answer_us
 * @property {?number} seconds_since_proven_equal
 * @property {?Record<string, Record<string, number>>} [outcomes] Requests by kind and outcome.
 * @property {?Buckets} [get_us_counts]
 * @property {?Buckets} [put_us_counts]
 * @property {?Buckets} [scan_us_counts]
 * @property {?Buckets} [transaction_us_counts]
 */

/** @typedef {[number, number][]} Buckets Upper edges in microseconds, each with its count. */

/**
 * @typedef {object} Keyspace
 * @property {string} name
 * @property {string} kind
 * @property {number} placement
 * @property {number} n While N, R or W changes, these are the final values.
 * @property {number} r
 * @property {number} w
 * @property {string} [r_quorum] Such as `local-quorum`. It applies in place of `r`.
 * @property {string} [w_quorum]
 * @property {{n: number, r: number, w: number, r_quorum?: string}} [now] The present values, during a change.
 * @property {boolean} strict
 * @property {boolean} lww
 * @property {string} [group_by]
 * @property {number} ttl_seconds
 * @property {boolean} [read_only]
 * @property {boolean} [protected]
 * @property {number} [bytes_max]
 * @property {number} [limit_used_ratio] From 1 on, a member refuses writes that add data.
 * @property {number} [keys] Missing until it has been counted.
 * @property {number} [bytes]
 * @property {boolean} [is_estimate] Whether `keys` and `bytes` are estimates.
 */

/**
 * @typedef {object} Placement
 * @property {number} placement
 * @property {[number, number][][]} rows For each partition its replicas: the owner, and the member that it moves to, or 0.
 */

/** @typedef {Record<string, string | number | null>} Traffic A row of `kv-top --json` with --clients, --keys or --slow. */

/**
 * @typedef {object} Finding
 * @property {string} code Such as `member-down`.
 * @property {'failing' | 'degraded' | 'notice'} severity
 * @property {number[]} members
 * @property {string} dc
 * @property {string} evidence
 * @property {string} cure A sentence or a command.
 */

/**
 * @typedef {object} Status
 * @property {number} seconds When the survey was made, by the gateway's monotonic clock.
 * @property {'healthy' | 'degraded' | 'failing'} health
 * @property {string} verdict
 * @property {string} next
 * @property {Finding[]} findings
 * @property {string[]} disagreements
 * @property {string} cluster
 * @property {string} version
 * @property {number} epoch
 * @property {number[]} voters
 * @property {Member[]} members
 * @property {Keyspace[]} keyspaces
 * @property {Placement[]} placements
 * @property {Traffic[]} clients
 * @property {boolean} reads_keys False if the gateway's role may not read keys or values.
 * @property {?Traffic[]} hot_keys
 * @property {Traffic[]} slow_requests
 */

export {};

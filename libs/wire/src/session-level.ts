/**
 * What this agent understands; see `SESSION_LEVEL_LABEL`. 1: services may carry `evenPorts`. 2: `measure` is understood.
 * 3: `upgrade` is. 4: streams of volumes are served. 5: ports of tasks may have a `hostIp`, containers
 * `domainname`, `hostAccess`, `tuning` and `hooks`; secrets and configs may be templates.
 * 6: `HostStreamOpen` is served, and terminals are kept (`ShellWish`). 7: images are told, and given to other nodes.
 * 8: endpoints may have `aliases`. 9: volumes are reported, transferred, and backed up as snapshots.
 */
export const SESSION_LEVEL = 9;

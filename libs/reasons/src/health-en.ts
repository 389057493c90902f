/** The English texts of findings about managers, backups, operations and the checks themselves. */
export const healthEn = {
  problems: {
    'service.unpublished': 'A port is not published, because no port or ingress address is free.',
    'service.excludedNode':
      'Tasks run on a node that no longer satisfies {constraint}, and cannot restart there: {tasks}.',
    'check.failed': 'The check “{check}” could not run: {error}',
    'cluster.notLeader':
      'Usage, traffic, autoscaling and notifications are not checked: the leader did not respond.',
    'cluster.unprobed':
      'The data path is not checked on {nodes}: no probe result yet, or no peer that probes.',
    'cluster.certificateEarly': 'The certificate of {node} is not yet valid.',
    'usage.unknown': 'CPU, memory and disk usage are not checked on {nodes}: there is no recent sample.',
    'manager.two': 'Two managers have no fault tolerance: if either fails, the cluster loses quorum.',
    'manager.even': '{count} managers tolerate no more failures than {fewer}.',
    'manager.many': '{count} managers slow down every change.',
    'manager.unchecked': 'Manager {node} has not reported the state of its disk and history database.',
    'manager.leftBehind': 'Manager {node} no longer receives changes from the cluster.',
    'manager.diskFull':
      'The disk of manager {node} is full, so it stops writing and transfers leadership when possible.',
    'manager.diskSlow': 'Disk writes on manager {node} are slow, so it transfers leadership when possible.',
    'manager.controller': 'Background work on manager {node} keeps failing: {error}',
    'history.off': 'The history database is disabled on {node}.',
    'history.down': 'The history database of {node} is not working: {reason}',
    'service.inProgress': 'Starting or updating, {healthy} of {desired} running.',
    'service.jobInProgress': 'Job running, {healthy} of {desired} completed.',
    'stack.quarantined':
      'Stack {self} is a restored copy in quarantine. It has no outbound access, and its schedules and automatic deploys are suspended.',
    'stack.stopped': 'Stack {self} is stopped.',
    'backup.none': 'No backup has completed yet.',
    'backup.unscheduled': 'Backups are not scheduled.',
    'cluster.auditForwarding': 'The audit log is not forwarded to {destinations}: {error}',
    'cluster.auditForwardingPending': 'No delivery of the audit log to {destinations} is confirmed yet.',
    'cluster.auditLost':
      'Some audit entries were not forwarded to {destinations}, because the leader no longer had them.',
    'channel.failing': 'Notifications to {self} are not delivered: {error}',
    'channel.unverified':
      'Notifications to {self} failed earlier, and the current leader has not sent one yet.',
    'upgrade.behind': 'These nodes run an older version of Skep than the cluster: {nodes}.',
    'upgrade.failed': 'The upgrade stopped at {node}: {error}',
    'rebalance.failed': 'A task could not move to {node}: {error}',
  },
  next: {
    'service.unpublished': 'Publish a fixed port, or remove unused services.',
    'service.excludedNode':
      'Correct the node or the constraints of {self}, or make another node satisfy them. Move local volumes with their tasks. To stop the tasks, drain the node.',
    'check.failed': 'Report this as a bug. No alert resolves while it lasts.',
    'cluster.notLeader': 'Try again.',
    'cluster.unprobed': 'Wait for the next probe.',
    'cluster.certificateEarly': 'Check the clocks of the managers and of this node.',
    'usage.unknown': 'Wait for the next sample. If none arrives, check these nodes.',
    'manager.two': 'Add a third manager, or demote one.',
    'manager.even': 'Add a manager, or demote one.',
    'manager.many': 'Demote some. Three or five are enough for any cluster.',
    'manager.unchecked': 'If this lasts, read the log of the manager.',
    'manager.leftBehind':
      'It is demoted when it reaches the other managers. Otherwise, run swarm leave --force on it and join again.',
    'manager.diskFull': 'Free disk space on it.',
    'manager.diskSlow': 'Move its data to a faster disk.',
    'manager.controller': 'Read the log of that manager. The work is retried automatically.',
    'history.off': 'Enable it to keep the audit log, events and revisions.',
    'history.down': 'Read the log of that manager. Services are not affected.',
    'service.inProgress': 'Wait for its tasks.',
    'service.jobInProgress': 'Wait for its tasks.',
    'stack.quarantined': 'Replace its production secrets and addresses, then lift the quarantine.',
    'stack.stopped': 'Start it to run its services again.',
    'backup.none': 'Run a backup now.',
    'backup.unscheduled': 'Schedule them to a destination outside the cluster.',
    'cluster.auditForwarding':
      'Check the receiver, and that the leader can reach it. The entries are sent when it is back.',
    'cluster.auditLost': 'Export the missing entries from another manager.',
    'channel.failing': 'Fix the channel, then send a test message.',
    'channel.unverified': 'Send a test message.',
    'upgrade.behind': 'Upgrade them. Until then, they lack the newest features and fixes.',
    'upgrade.failed': 'Fix the cause, then resume or cancel the upgrade.',
    'rebalance.failed': 'Fix the cause or add a placement constraint, then rebalance again.',
  },
} as const;

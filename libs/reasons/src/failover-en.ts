const HOLD_STEP =
  'Check the network of the leader. Failover resumes gradually after a delay. If the nodes have really failed, fail them over now.';

/** The English texts about unreachable nodes and their tasks. */
export const failoverEn = {
  problems: {
    'node.disconnectedUntil':
      'Node {node} is disconnected from the leader, but other nodes reach it. Its tasks keep running. It will be marked as down at {expiry}.',
    'node.disconnected':
      'Node {node} is disconnected from the leader, but other nodes reach it. Its tasks keep running.',
    'node.held': 'Node {node} became unreachable together with most other nodes, so its failover is on hold.',
    'node.poweredOff': 'Node {node} is confirmed as powered off.',
    'node.returned': 'Stopped because {node} returned with the original task still running.',
    'cluster.failoverHeld':
      'Failover is on hold for {count} of {total} nodes, because most nodes became unreachable together. Their tasks may still be running.',
    'task.held': '{node} is unreachable, and its failover is on hold. The task may still be running.',
    'task.adoptable':
      '{node} is unreachable. The task may still be running, and is kept if the node returns in time.',
    'task.poweredOff': '{node} is powered off, so the task no longer runs.',
    'sched.atMostOnce': 'Waiting until the previous task on {node} has stopped.',
    'sched.adoption': '{node} has returned, and the previous task may still be running there.',
    'sched.lease': 'Waiting until the previous task on {node} has stopped, or its lease has expired.',
    'start.lease': 'The task is waiting for a lease from the leader.',
    'run.lease': 'The task was stopped, because {node} could not renew its lease with the leader.',
    'manager.tooFewForLeases':
      'Automatic failover needs three managers, but the cluster has {count}. If one fails, the tasks of {services} stop.',
  },
  next: {
    'sched.lease':
      'No action is needed. A lease expires about 20 seconds after its node has lost the leader.',
    'start.lease':
      'No action is needed. After a restore or a forced new cluster, the leader waits 76 seconds until earlier leases have expired.',
    'run.lease': 'Check that {node} is running and can reach the managers, and that they have a quorum.',
    'manager.tooFewForLeases':
      'Promote nodes until there are three managers, or set skep.failover to manual.',
    'node.disconnected':
      'Check the connection from {node} to the managers. To replace its tasks now, fail it over.',
    'node.held': HOLD_STEP,
    'cluster.failoverHeld': HOLD_STEP,
    'task.held': HOLD_STEP,
    'node.poweredOff': 'Start the host again, or remove the node.',
    'node.returned': 'No action is needed. The original task continues.',
    'task.adoptable': 'Check that {node} is running and can reach the managers.',
    'task.poweredOff': 'No action is needed. The task is replaced where possible.',
    'sched.atMostOnce':
      'The task must not run twice. If {node} is down, bring it back online, or power it off and confirm that it is off.',
    'sched.adoption': 'No action is needed. This task starts only if the previous one has stopped.',
  },
  lacks: {
    'node.disconnected': 'Disconnected from the leader.',
    'node.held': 'Down.',
    'node.poweredOff': 'Powered off.',
  },
  events: {
    'node.disconnected': 'Node {name} is disconnected from the leader, but other nodes reach it.',
    'node.failover': '{by} failed over node {name}.',
    'node.powered-off': '{by} confirmed that node {name} is powered off.',
    'failover.held': 'Failover is on hold: {silent} of {total} nodes are unreachable.',
    'failover.resumed': 'The failover of node {name} has resumed.',
    'task.fenced': '{place} was stopped, because {node} could not renew its lease.',
    'task.adopted': '{place} kept running on {node} and was adopted again.',
  },
  notices: {
    'over.failover': 'Failover is no longer on hold',
  },
} as const;

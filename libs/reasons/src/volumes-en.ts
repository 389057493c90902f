/** Texts about volumes and their copies. */
export const volumesEn = {
  problems: {
    'sched.volumeNodeDown': 'Volume {volume} is on {node}, which is down.',
    'sched.volumeNodeRemoved': 'Volume {volume} is on {node}, which was removed from the cluster.',
    'sched.volumeNodeDrained': 'Volume {volume} is on {node}, which is drained.',
    'sched.volumeNodePaused': 'Volume {volume} is on {node}, which is paused.',
    'sched.volumeNodeUnfit': 'Volume {volume} is on {node}, which cannot run the task: {cause}.',
    'sched.volumeAmbiguous': 'Volume {volume} has different copies on {nodes}.',
    'sched.volumeStale': 'The copy of volume {volume} on {nodes} is stale.',
    'sched.volumeEmpty': 'Volume {volume} on {node} had data, but is empty.',
    'sched.volumeAbsent': 'Volume {volume} on {node} had data, but its directory or disk is missing.',
    'sched.volumeOutdated': 'The copy of volume {volume} on {node} is not the newest state of its data.',
    'sched.volumeDiverged': 'The copy of volume {volume} on {node} has diverged from a copy on another node.',
    'sched.volumeSuperseded':
      'Volume {volume} on {node} was moved or replaced, and no node has reported the current copy.',
    'volume.held': 'Stopped because volume {volume} on {node} may not have its current data.',
    'sched.volumeMissing': 'External volume {volume} does not exist on any node.',
    'sched.volumeNotShared':
      'Shared volume {volume} exists only on {nodes}, so this node would create an empty one.',
    'sched.volumeSplit': 'Volume {volume} is on {node}, but volume {other} is on {otherNode}.',
    'sched.volumeMoving': 'Volume {volume} is being moved to {node}.',
    'sched.volumeRestoring': 'Volume {volume} is being restored on {node}.',
    'sched.volumeSearching': 'Searching the nodes for {volume}.',
    'volume.transfer': 'Stopped while volume {volume} is transferred to {node}.',
    'volume.found': 'Stopped because the previous task left data in {volume}.',
    'volume.replaced': 'Stopped because another copy replaced volume {volume} on {node}.',
    'volume.failover': 'Started on {node} without the data of volume {volume}, which is on {from}.',
    'volume.removed': 'Volume {volume} was removed from {node}. New tasks start without its data.',
    'volume.move-failed': 'The move of volume {volume} to {node} failed: {why}',
    'volume.restore-failed': 'The restore of volume {volume} on {node} failed: {why}',
  },
  next: {
    'sched.volumeNodeDown':
      'Bring {node} back online. If it is lost, restore its volumes from a backup on another node.',
    'sched.volumeNodeRemoved':
      'Join the host again with its data, or restore its volumes from a backup on another node.',
    'sched.volumeNodeDrained':
      'Activate {node}, or move the volume to another node with “swarm volume move {volume}”.',
    'sched.volumeNodePaused':
      'Activate {node}, or move the volume to another node with “swarm volume move {volume}”.',
    'sched.volumeNodeUnfit': 'Make {node} suitable for the task, or move the volume to a suitable node.',
    'sched.volumeAmbiguous': 'Compare the copies, then select the one to use. The other copies are kept.',
    'sched.volumeStale':
      'Find the current copy, or restore the volume from a backup. “swarm volume use” selects a stale copy, without the later writes.',
    'sched.volumeEmpty':
      'Mount its disk, or restore the volume. To start without the data, run “swarm volume use” with --empty.',
    'sched.volumeAbsent':
      'Mount its disk, or restore the volume. To start without the data, run “swarm volume use” with --empty.',
    'sched.volumeOutdated': 'Restore the newest backup, or accept this copy with “swarm volume use”.',
    'sched.volumeDiverged':
      'Each copy has writes that the other lacks. Compare them, then select one with “swarm volume use”.',
    'sched.volumeSuperseded':
      'Start the node that has the current copy. If it is lost, restore the volume, or select a copy with “swarm volume use”.',
    'volume.held': 'A new task starts when the data is available.',
    'sched.volumeMissing': 'Create the volume on a node, or restore it from a backup.',
    'sched.volumeNotShared':
      'Add the driver and its options to the mount, or create the volume on this node.',
    'sched.volumeSplit': 'Move one of the volumes so that both are on the same node.',
    'sched.volumeMoving': 'No action is needed. The task starts when the move finishes.',
    'sched.volumeRestoring': 'No action is needed. The task starts when the restore finishes.',
    'sched.volumeSearching':
      'Wait for all nodes to respond. If this takes too long, check for nodes that are down.',
    'volume.transfer': 'No action is needed. A new task starts when the transfer finishes.',
    'volume.found': 'No action is needed. A new task starts with that data.',
    'volume.replaced': 'No action is needed. A new task starts on the current copy.',
    'volume.failover':
      'When {from} is available, select its copy to get the data back. To make tasks wait for their data, run “swarm update --volume-failover=false”.',
    'volume.removed': 'If this was not intended, restore the volume from a backup.',
    'volume.move-failed': 'The source copy is unchanged. Fix the cause, then move the volume again.',
    'volume.restore-failed': 'Fix the cause, then restore the volume again.',
  },
  events: {
    'volume.warning': 'Data at risk: {why}',
    'volume.failover': '{name} started on {node} without the data of volume {volume}, which is on {from}.',
    'volume.removed':
      'Volume {name} was removed from {node}. New tasks of {services} start without its data.',
    'volume.moved': 'Volume {name} was moved to {node}.',
    'volume.held': 'The data of volume {name} on {node} is missing or outdated. Its tasks are held.',
    'volume.superseded': 'The current copy of volume {name} is on {node}, not on {from}.',
    'volume.restored': 'Volume {name} was restored on {node}.',
    'volume.move-failed': 'The move of volume {name} to {node} failed: {why}',
    'volume.move-cancelled': 'The move of volume {name} to {node} was cancelled.',
    'volume.restore-failed': 'The restore of volume {name} on {node} failed: {why}',
    'volume.restore-cancelled': 'The restore of volume {name} on {node} was cancelled.',
  },
} as const;

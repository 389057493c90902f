const PROMOTE_STEP =
  'Bring {node} back online, or promote the standby. A promotion loses the writes that the standby has not received.';

/** Texts about replicated volumes. */
export const replicationEn = {
  problems: {
    'sched.volumeStandby':
      'Volume {volume} is on {node}, which is unavailable. It has a standby on {standby}.',
    'replication.noStandbyNode':
      'Volume {volume} has {count} of {wanted} standbys, because no other node is suitable.',
    'replication.notConverted': 'Volume {volume} on {node} could not be converted for replication: {why}',
    'replication.primaryFailed': '{node} cannot take snapshots of volume {volume}: {why}',
    'replication.nearlyFull': 'Volume {volume} on {node} is nearly full.',
    'replication.noPrimary': 'Volume {volume} has standbys, but no node has reported its primary.',
    'replication.noStandbyState':
      'Volume {volume} cannot fail over: {node} is unreachable, and no reachable standby has a complete state.',
    'replication.failoverManual':
      'Volume {volume} waits for a manual failover, because {node} is unreachable. A standby has the state of {stateAt}.',
    'replication.failoverLag':
      'Volume {volume} does not fail over from {node}: the newest standby has the state of {stateAt}, and exceeds the maximum lag of {maxLag}.',
    'replication.promotionFailed': 'No standby of volume {volume} could be promoted: {why}',
    'replication.primaryLost':
      'Volume {volume} is on {node}, which is unreachable. It has a standby on {standby}.',
    'replication.failingOver': 'Volume {volume} is failing over from {node} to a standby.',
    'replication.standbyFailed':
      'The standby of volume {volume} on {standby} cannot receive snapshots: {why}',
    'replication.lagging': 'The standby of volume {volume} on {standby} lags by more than {maxLag}.',
    'replication.unreachable': 'The standby of volume {volume} on {standby} is unreachable.',
    'replication.unprotected': 'Volume {volume} has no current standby.',
    'replication.firstSync': 'Volume {volume} has no standby until its first sync has completed.',
    'replication.failoverBlocked':
      '{self} cannot fail over automatically, because its data in {volume} on {node} has no standby.',
    'replication.diverged':
      'Volume {volume} on {node} holds the last writes to {origin}, which no standby received before a failover.',
    'volume.promoted':
      'Volume {volume} failed over from {from} to {node} with the state of {stateAt}. Later writes are not in it.',
    'volume.noBackupReplicated':
      'No backup includes {names}. A standby is not a backup: it also receives every deletion and corruption.',
    'volume.convert-failed': 'The conversion of volume {volume} on {node} failed: {why}',
    'volume.switchover-failed': 'The switchover of volume {volume} to {node} failed: {why}',
    'volume.failover-failed': 'The failover of volume {volume} to {node} failed: {why}',
  },
  next: {
    'sched.volumeStandby':
      'With automatic failover, the task starts on a standby. Otherwise bring {node} back online, or promote the standby.',
    'replication.noStandbyNode':
      'Add or activate a node that satisfies the placement constraints and has no volume of this name, or lower skep.standbys.',
    'replication.notConverted':
      'Fix the cause. The conversion is retried every hour, and after an update of the service.',
    'replication.primaryFailed': 'Fix the cause on {node}. Until then, the standbys receive no changes.',
    'replication.nearlyFull': 'Delete files, raise skep.volume-size, or free disk space on {node}.',
    'replication.noPrimary': 'Start the node that has the volume. If it is lost, promote a standby.',
    'replication.noStandbyState':
      'Bring {node} or a standby back online. If they are lost, restore the volume from a backup.',
    'replication.failoverManual': PROMOTE_STEP,
    'replication.failoverLag': PROMOTE_STEP,
    'replication.promotionFailed': 'Fix the cause. The leader retries automatically.',
    'replication.primaryLost': PROMOTE_STEP,
    'replication.failingOver':
      'No action is needed. The standby is promoted as soon as no task can still be running on {node}.',
    'replication.standbyFailed':
      'Fix the cause on {standby}. If it lasts, another suitable node becomes the standby.',
    'replication.lagging':
      'Check the network and the disks of the primary and {standby}. Automatic failover does not use this standby.',
    'replication.unreachable':
      'Bring {standby} back online. After five minutes, another suitable node becomes the standby.',
    'replication.unprotected':
      'Check the progress of its standbys. Until one is current, the volume does not fail over.',
    'replication.firstSync': 'No action is needed.',
    'replication.failoverBlocked':
      'Set the label skep.standbys. If the data may be lost, set skep.disposable instead.',
    'replication.diverged':
      'To inspect it, run “docker run --rm -it -v {volume}:/data:ro IMAGE” on {node}. Remove it when you no longer need it.',
    'volume.promoted':
      'Check whether the lost writes matter. Once {from} is back, they are in a separate volume there, and it is a standby.',
    'volume.noBackupReplicated':
      'Schedule backups that include this data with “swarm backup schedule”, or label it skep.disposable.',
    'volume.convert-failed': 'The volume is unchanged. Fix the cause, then update the service to retry.',
    'volume.switchover-failed': 'The primary is unchanged. Fix the cause, then promote the standby again.',
    'volume.failover-failed': 'Fix the cause, then promote a standby again.',
  },
  events: {
    'volume.converted': 'Volume {name} on {node} was converted for replication.',
    'volume.switched-over': 'Volume {name} switched over from {from} to {node} without loss.',
    'volume.promoted':
      'Volume {name} failed over from {from} to {node} with the state of {stateAt}. Later writes are not in it.',
    'volume.convert-failed': 'The conversion of volume {name} on {node} failed: {why}',
    'volume.convert-cancelled': 'The conversion of volume {name} on {node} was cancelled.',
    'volume.switchover-failed': 'The switchover of volume {name} to {node} failed: {why}',
    'volume.switchover-cancelled': 'The switchover of volume {name} to {node} was cancelled.',
    'volume.failover-failed': 'The failover of volume {name} to {node} failed: {why}',
    'volume.failover-cancelled': 'The failover of volume {name} to {node} was cancelled.',
  },
  notices: {
    'volume.promoted': '{count} volumes failed over to a standby',
    'volume.convert-failed': '{count} volume conversions failed',
    'volume.switchover-failed': '{count} volume switchovers failed',
    'volume.failover-failed': '{count} volume failovers failed',
  },
} as const;

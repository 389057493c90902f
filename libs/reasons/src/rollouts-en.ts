/** The English texts about rollouts, rollbacks and tasks that fail to start. */
export const rolloutsEn = {
  problems: {
    'run.retrying': 'Failed to start {rejections} times in {t}; retrying after {d}.',
    'service.pullFailed': 'Image pull failed, {healthy} of {desired} running.',
    'service.startFailed': 'Tasks failed to start, {healthy} of {desired} running.',
    'service.rollbackPausedBy': 'Rollback paused by {rollbackBy}.',
  },
  next: {
    'service.rollbackPausedBy': 'Resume the rollback.',
    'run.retrying': 'Check the error of the previous task.',
    'run.loopNoCode': 'Check the error of the previous task.',
    'service.pullFailed': 'Check the image name and the registry credentials.',
    'service.startFailed': 'Check the service’s tasks.',
  },
  events: {
    'rollout.blocked': 'Deployment of {name} blocked: dependency {dependency} failed.',
    'rollout.completed': 'Update of {name} completed.',
    'rollout.incomplete': 'Update of {name} completed, but new tasks failed in {failed} of {total} slots.',
    'rollout.paused': 'Update of {name} paused: new tasks failed in {failed} of {total} slots.',
    'rollout.pausedBy': '{by} paused the update of {name}.',
    'rollout.resumed': '{by} resumed the update of {name}.',
    'rollout.rolled-back': 'Rolling back {name}: new tasks failed in {failed} of {total} slots.',
    'rollout.completed.rollback': 'Rollback of {name} completed.',
    'rollout.incomplete.rollback':
      'Rollback of {name} completed, but tasks failed in {failed} of {total} slots.',
    'rollout.paused.rollback': 'Rollback of {name} paused: tasks failed in {failed} of {total} slots.',
    'rollout.pausedBy.rollback': '{by} paused the rollback of {name}.',
    'rollout.resumed.rollback': '{by} resumed the rollback of {name}.',
    'service.updated.rollback': '{by} rolled back service {name}.',
    'stack.deployed.rollback': '{by} rolled back stack {name} to revision {toRevision}.',
    'task.reason': '{place}: {reason}',
    'task.retrying': '{place}: failed to start {count} times in {within}; retrying.',
  },
} as const;

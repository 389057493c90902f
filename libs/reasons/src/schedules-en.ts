/** The English texts about scheduled jobs. */
export const schedulesEn = {
  problems: {
    'service.runFailed': 'Run {run} of {self} failed.',
    'service.runTimedOut': 'Run {run} of {self} timed out and was stopped.',
    'service.runMissed':
      'Run {run} of {self} was missed: the cluster had no leader at the scheduled time, or its clock jumped.',
    'service.runOverdue': 'Run {run} of {self} is still in progress, so later runs are skipped.',
    'service.runInProgress': 'Run {run} of {self} is delayed.',
    'service.clockBehind':
      'The schedule of {self} is stalled: the clock was set back, and no scheduled time runs twice.',
  },
  next: {
    'service.runFailed': 'Read the logs of the run, fix the cause, then run the job again.',
    'service.runTimedOut': 'Read the logs of the run. If the job needs more time, raise its timeout.',
    'service.runMissed': 'Run the job now if it cannot wait for its next scheduled time.',
    'service.runOverdue':
      'Read the logs of the run. If it hangs, cancel it, and set a timeout for later runs.',
    'service.runInProgress': 'Check the tasks of the run.',
    'service.clockBehind': 'Check the clocks of the managers. If they are correct now, resume the schedule.',
  },
  notices: { 'service.runMissed': '{count} scheduled jobs missed a run' },
  events: {
    'run.failed': 'Run {run} of {name} failed.',
    'run.timed-out': 'Run {run} of {name} timed out.',
    'run.missed': 'Run {run} of {name} was missed.',
    'run.skipped': 'Run {run} of {name} was skipped, because an earlier run is in progress.',
  },
} as const;

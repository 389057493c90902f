/** The English texts about health and readiness checks. */
export const readinessEn = {
  problems: {
    'run.health': 'The health check failed {n} times in a row. Last output: {last}',
    'run.healthSilent': 'The health check failed {n} times in a row, with no output.',
    'run.healthUnknown': 'The health check failed too many times.',
    'task.checking': 'The container is running, but its health check has not passed yet.',
    'task.checkingNamed': 'The container is running, but its health check ({check}) has not passed yet.',
    'run.readiness': 'The readiness check fails, so the task gets no traffic. Last output: {last}',
    'run.readinessLate': 'The readiness check times out after {late}, so the task gets no traffic.',
    'run.readinessSilent': 'The readiness check exits with code {exit}, so the task gets no traffic.',
    'run.readinessPending': 'The task is waiting for its readiness check to pass.',
    'service.notReady': 'No task is ready, so the service gets no traffic.',
  },
  next: {
    'run.health':
      'Fix the cause of the failing check. If the application starts slowly, increase the start period.',
    'task.checking':
      'Wait for the health check. If it never passes, check the logs and run its command in the container.',
    'run.readiness':
      'Check the logs and the services that the task needs. It gets traffic when the check passes.',
    'service.notReady': 'Check the logs, and run the readiness check in a task.',
  },
} as const;

/** The English texts about readiness checks. */
export const readinessEn = {
  problems: {
    'run.readiness': 'The readiness check fails, so the task gets no traffic. Last output: {last}',
    'run.readinessLate': 'The readiness check times out after {late}, so the task gets no traffic.',
    'run.readinessSilent': 'The readiness check exits with code {exit}, so the task gets no traffic.',
    'run.readinessPending': 'The task is waiting for its readiness check to pass.',
    'service.notReady': 'No task is ready, so the service gets no traffic.',
  },
  next: {
    'run.readiness':
      'Check the logs and the services that the task needs. It gets traffic when the check passes.',
    'service.notReady': 'Check the logs, and run the readiness check in a task.',
  },
} as const;

/** The English texts about autoscaling. */
export const autoscaleEn = {
  problems: {
    'autoscale.stable': 'The usage of {service} is close to its target.',
    'autoscale.measuring':
      'The autoscaler is waiting for the metrics of all replicas of {service}. It does not scale down until then.',
    'autoscale.scalingUp': '{service} scales up in {seconds} s if its usage stays high.',
    'autoscale.scalingDown': '{service} scales down in {seconds} s if its usage stays low.',
    'autoscale.atMinimum': '{service} is at its minimum replica count ({min}).',
    'autoscale.atMaximum':
      '{service} is at its maximum replica count ({max}), but its usage calls for {recommended}.',
    'autoscale.pending': '{service} does not scale up, because some of its tasks are pending.',
    'autoscale.metricsMissing': '{service} does not scale down, because metrics are missing from {nodes}.',
    'autoscale.updating': 'Autoscaling of {service} waits for the update or rollback to end.',
    'autoscale.updatePaused': '{service} is not autoscaled while its update or rollback is paused.',
    'autoscale.paused':
      'Autoscaling of {service} is paused, because the service has 0 replicas or is stopped.',
    'autoscale.invalid': '{service} is not autoscaled: {error}',
  },
  next: {
    'autoscale.stable': 'No action is needed.',
    'autoscale.measuring':
      'If this lasts more than a few minutes, check that the tasks are running and, for a request target, that a proxy is running.',
    'autoscale.scalingUp': 'No action is needed.',
    'autoscale.scalingDown': 'No action is needed.',
    'autoscale.atMinimum': 'No action is needed.',
    'autoscale.atMaximum': 'Raise the maximum or the target.',
    'autoscale.pending': 'Add nodes, or change the reservations, host ports or placement of the service.',
    'autoscale.metricsMissing':
      'Check these nodes and their proxies. Drain or remove a node that stays down.',
    'autoscale.updating': 'Scale the service manually if it cannot wait.',
    'autoscale.updatePaused': 'Resume the update, or roll it back.',
    'autoscale.paused': 'Scale the service to a count within its range, or start its stack.',
    'autoscale.invalid': 'Correct or remove the autoscaling labels.',
  },
  notices: {
    autoscale: '{count} services cannot scale with their usage',
    'over.autoscale': 'Autoscaling of {name} is back to normal',
    'overAll.autoscale': 'Autoscaling of {count} services is back to normal',
  },
  events: {
    'service.autoscaled':
      'Service {name} was scaled from {from} to {to} replicas to fit its autoscaling range.',
    'service.autoscaled.cpu':
      'Service {name} was autoscaled from {from} to {to} replicas: CPU usage was {observed} CPUs per task, and the target is {target}.',
    'service.autoscaled.memory':
      'Service {name} was autoscaled from {from} to {to} replicas: memory usage was {observed} MiB per task, and the target is {target} MiB.',
    'service.autoscaled.requests':
      'Service {name} was autoscaled from {from} to {to} replicas: the request rate was {observed}/s per task, and the target is {target}/s.',
  },
} as const;

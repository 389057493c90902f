/** The English texts of alerts about CPU and memory usage. */
export const USAGE_EN = {
  headlines: {
    'usage.cpu': 'CPU usage on {self} is {percent}% ({used} of {total} CPUs). The threshold is {threshold}%.',
    'usage.memory':
      'Memory usage on {self} is {percent}% ({used} of {total}). The threshold is {threshold}%.',
    'usage.serviceCpu':
      'A task uses {percent}% of its CPU limit ({used} of {total} CPUs). The threshold is {threshold}%.',
    'usage.serviceMemory':
      'A task uses {percent}% of its memory limit ({used} of {total}). The threshold is {threshold}%.',
  },
  next: {
    'usage.cpu': 'Find the busiest tasks, and limit or move them.',
    'usage.memory': 'Find the largest tasks, and limit or move them.',
    'usage.serviceCpu': 'Raise the CPU limit, or add replicas.',
    'usage.serviceMemory': 'Raise the memory limit, or check the service for a memory leak.',
  },
  notices: {
    'over.cpu': 'CPU usage on {name} is back to normal',
    'over.memory': 'Memory usage on {name} is back to normal',
    'over.serviceCpu': 'CPU usage of {name} is back to normal',
    'over.serviceMemory': 'Memory usage of {name} is back to normal',
    'usage.node': '{count} nodes have a high resource usage',
    'usage.service': '{count} services are close to their limit',
    'overAll.usage.node': 'Resource usage on {count} nodes is back to normal',
    'overAll.usage.service': 'Resource usage of {count} services is back to normal',
  },
};

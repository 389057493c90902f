/** The English texts about the quotas of projects. */
export const quotasEn = {
  problems: {
    'autoscale.atQuota':
      '{service} does not scale up, because the quota of its project allows no more replicas.',
    'quota.exceeded':
      'Project {project} is over its quota ({res}): it uses {used}, and the limit is {limit}.',
    'quota.violated': '{service} violates the quota of project {project} ({rules}).',
    'quota.global':
      '{service} has no task on {nodes}, because the quota of project {project} is exhausted ({res}).',
    'sched.project': 'Project {project} may use only nodes with {constraint}, and none is available.',
  },
  next: {
    'autoscale.atQuota': 'Reduce the usage of the project, or ask an administrator to raise its quota.',
    'quota.exceeded':
      'Nothing was stopped, but the project cannot grow. Reduce its usage, or raise the quota.',
    'quota.violated': 'The service keeps running. Update it, or change the quota.',
    'quota.global': 'Reduce the usage of the project, or ask an administrator to raise its quota.',
    'sched.project': 'Ask an administrator to add a node to the project, or to change its quota.',
  },
} as const;

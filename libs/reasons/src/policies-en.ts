/** The English texts of denied connections. */
export const POLICIES_EN = {
  headlines: {
    'policy.deniedFrom':
      'skep.network.allow-from denied connections from {peer} to port {port} of {self} (count: {count}).',
    'policy.deniedFromProject':
      'skep.network.allow-from denied connections from another project to port {port} of {self} (count: {count}).',
    'policy.deniedTo':
      'skep.network.allow-to denied connections from {self} to port {port} of {peer} (count: {count}).',
    'policy.deniedNodePort':
      'Network isolation denied connections from {self} to port {port} of the node at {peer} (count: {count}).',
  },
  next: {
    'policy.deniedFrom': 'To allow them, add {peer}:{port} to that setting of {self}.',
    'policy.deniedFromProject': 'To allow them, add PROJECT/SERVICE to that setting of {self}.',
    'policy.deniedTo': 'To allow them, add {peer}:{port} to that setting of {self}.',
    'policy.deniedNodePort':
      'If another project publishes the port, its service must list your project in skep.network.allow-projects. For a port of the host, set skep.network.node-ports.',
  },
};

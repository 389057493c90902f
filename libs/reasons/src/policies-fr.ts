/** The French texts of denied connections. */
export const POLICIES_FR = {
  headlines: {
    'policy.deniedFrom':
      'skep.network.allow-from a refusé des connexions de {peer} vers le port {port} de {self} (nombre : {count}).',
    'policy.deniedFromProject':
      'skep.network.allow-from a refusé des connexions d’un autre projet vers le port {port} de {self} (nombre : {count}).',
    'policy.deniedTo':
      'skep.network.allow-to a refusé des connexions de {self} vers le port {port} de {peer} (nombre : {count}).',
    'policy.deniedNodePort':
      'L’isolation réseau a refusé des connexions de {self} vers le port {port} du nœud {peer} (nombre : {count}).',
  },
  next: {
    'policy.deniedFrom': 'Pour les autoriser, ajoutez {peer}:{port} à ce paramètre de {self}.',
    'policy.deniedFromProject': 'Pour les autoriser, ajoutez PROJECT/SERVICE à ce paramètre de {self}.',
    'policy.deniedTo': 'Pour les autoriser, ajoutez {peer}:{port} à ce paramètre de {self}.',
    'policy.deniedNodePort':
      'Si un autre projet publie ce port, son service doit citer votre projet dans skep.network.allow-projects. Pour un port de l’hôte, définissez skep.network.node-ports.',
  },
};

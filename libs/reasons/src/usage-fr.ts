/** The French texts of alerts about CPU and memory usage. */
export const USAGE_FR = {
  headlines: {
    'usage.cpu':
      'L’utilisation du CPU sur {self} est de {percent} % ({used} CPU sur {total}). Le seuil est de {threshold} %.',
    'usage.memory':
      'L’utilisation de la mémoire sur {self} est de {percent} % ({used} sur {total}). Le seuil est de {threshold} %.',
    'usage.serviceCpu':
      'Une tâche utilise {percent} % de sa limite de CPU ({used} CPU sur {total}). Le seuil est de {threshold} %.',
    'usage.serviceMemory':
      'Une tâche utilise {percent} % de sa limite de mémoire ({used} sur {total}). Le seuil est de {threshold} %.',
  },
  next: {
    'usage.cpu': 'Repérez les tâches les plus actives, puis limitez-les ou déplacez-les.',
    'usage.memory': 'Repérez les tâches les plus volumineuses, puis limitez-les ou déplacez-les.',
    'usage.serviceCpu': 'Augmentez la limite de CPU, ou ajoutez des réplicas.',
    'usage.serviceMemory': 'Augmentez la limite de mémoire, ou cherchez une fuite de mémoire.',
  },
  notices: {
    'over.cpu': 'L’utilisation du CPU sur {name} est revenue à la normale',
    'over.memory': 'L’utilisation de la mémoire sur {name} est revenue à la normale',
    'over.serviceCpu': 'L’utilisation du CPU de {name} est revenue à la normale',
    'over.serviceMemory': 'L’utilisation de la mémoire de {name} est revenue à la normale',
    'usage.node': '{count} nœuds ont une utilisation élevée des ressources',
    'usage.service': '{count} services sont proches de leur limite',
    'overAll.usage.node': 'L’utilisation des ressources de {count} nœuds est revenue à la normale',
    'overAll.usage.service': 'L’utilisation des ressources de {count} services est revenue à la normale',
  },
};

/** The French texts about the quotas of projects. */
export const quotasFr = {
  problems: {
    'autoscale.atQuota':
      'Le nombre de réplicas de {service} n’augmente pas, car le quota de son projet est atteint.',
    'quota.exceeded':
      'Le projet {project} dépasse son quota ({res}) : il utilise {used}, et la limite est de {limit}.',
    'quota.violated': '{service} ne respecte pas le quota du projet {project} ({rules}).',
    'quota.global':
      '{service} n’a pas de tâche sur {nodes}, car le quota du projet {project} est épuisé ({res}).',
    'sched.project':
      'Le projet {project} ne peut utiliser que les nœuds avec {constraint}, et aucun n’est disponible.',
  },
  next: {
    'autoscale.atQuota':
      'Réduisez l’utilisation du projet, ou demandez à un administrateur d’augmenter son quota.',
    'quota.exceeded':
      'Rien n’a été arrêté, mais le projet ne peut plus grandir. Réduisez son utilisation, ou augmentez le quota.',
    'quota.violated': 'Le service continue de fonctionner. Mettez-le à jour, ou modifiez le quota.',
    'quota.global':
      'Réduisez l’utilisation du projet, ou demandez à un administrateur d’augmenter son quota.',
    'sched.project': 'Demandez à un administrateur d’ajouter un nœud au projet, ou de modifier son quota.',
  },
} as const;

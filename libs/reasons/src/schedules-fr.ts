/** The French texts about scheduled jobs. */
export const schedulesFr = {
  problems: {
    'service.runFailed': 'L’exécution {run} de {self} a échoué.',
    'service.runTimedOut': 'L’exécution {run} de {self} a dépassé son timeout et a été arrêtée.',
    'service.runMissed':
      'L’exécution {run} de {self} a été manquée : le cluster n’avait pas de leader à l’heure prévue, ou son horloge a sauté.',
    'service.runOverdue': 'L’exécution {run} de {self} est toujours en cours : les suivantes sont ignorées.',
    'service.runInProgress': 'L’exécution {run} de {self} est retardée.',
    'service.clockBehind':
      'La planification de {self} est bloquée : l’horloge a reculé, et aucune échéance ne s’exécute deux fois.',
  },
  next: {
    'service.runFailed': 'Lisez les logs de l’exécution, corrigez la cause, puis relancez le job.',
    'service.runTimedOut':
      'Lisez les logs de l’exécution. Si le job demande plus de temps, augmentez son timeout.',
    'service.runMissed': 'Lancez le job maintenant s’il ne peut pas attendre sa prochaine exécution.',
    'service.runOverdue':
      'Lisez les logs de l’exécution. Si elle est bloquée, annulez-la et définissez un timeout pour les suivantes.',
    'service.runInProgress': 'Vérifiez les tâches de l’exécution.',
    'service.clockBehind':
      'Vérifiez les horloges des managers. Si elles sont désormais justes, reprenez la planification.',
  },
  notices: { 'service.runMissed': '{count} jobs planifiés ont manqué une exécution' },
  events: {
    'run.failed': 'L’exécution {run} de {name} a échoué.',
    'run.timed-out': 'L’exécution {run} de {name} a dépassé son timeout.',
    'run.missed': 'L’exécution {run} de {name} a été manquée.',
    'run.skipped': 'L’exécution {run} de {name} a été ignorée, car une précédente est en cours.',
  },
} as const;

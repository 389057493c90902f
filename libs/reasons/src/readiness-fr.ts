/** The French texts about health and readiness checks. */
export const readinessFr = {
  problems: {
    'run.health': 'Le health check a échoué {n} fois de suite. Dernière sortie : {last}',
    'run.healthSilent': 'Le health check a échoué {n} fois de suite, sans message.',
    'run.healthUnknown': 'Le health check a échoué trop de fois.',
    'task.checking': 'Le conteneur tourne, mais son health check n’a pas encore réussi.',
    'task.checkingNamed': 'Le conteneur tourne, mais son health check ({check}) n’a pas encore réussi.',
    'run.readiness':
      'Le readiness check échoue, la tâche ne reçoit donc pas de trafic. Dernière sortie : {last}',
    'run.readinessLate': 'Le readiness check expire après {late}, la tâche ne reçoit donc pas de trafic.',
    'run.readinessSilent':
      'Le readiness check se termine avec le code {exit}, la tâche ne reçoit donc pas de trafic.',
    'run.readinessPending': 'La tâche attend que son readiness check réussisse.',
    'service.notReady': 'Aucune tâche n’est prête, le service ne reçoit donc pas de trafic.',
  },
  next: {
    'run.health':
      'Corrigez la cause de l’échec. Si l’application démarre lentement, allongez la période de démarrage.',
    'task.checking':
      'Attendez le health check. S’il ne réussit jamais, consultez les logs et testez sa commande dans le conteneur.',
    'run.readiness':
      'Consultez les logs et les services dont la tâche dépend. Elle reçoit du trafic dès que le check réussit.',
    'service.notReady': 'Consultez les logs et exécutez le readiness check dans une tâche.',
  },
} as const;

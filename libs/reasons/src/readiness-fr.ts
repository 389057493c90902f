/** The French texts about readiness checks. */
export const readinessFr = {
  problems: {
    'run.readiness':
      'Le readiness check échoue, la tâche ne reçoit donc pas de trafic. Dernière sortie : {last}',
    'run.readinessLate': 'Le readiness check expire après {late}, la tâche ne reçoit donc pas de trafic.',
    'run.readinessSilent':
      'Le readiness check se termine avec le code {exit}, la tâche ne reçoit donc pas de trafic.',
    'run.readinessPending': 'La tâche attend que son readiness check réussisse.',
    'service.notReady': 'Aucune tâche n’est prête, le service ne reçoit donc pas de trafic.',
  },
  next: {
    'run.readiness':
      'Consultez les logs et les services dont la tâche dépend. Elle reçoit du trafic dès que le check réussit.',
    'service.notReady': 'Consultez les logs et exécutez le readiness check dans une tâche.',
  },
} as const;

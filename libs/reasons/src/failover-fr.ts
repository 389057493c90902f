const HOLD_STEP =
  'Vérifiez le réseau du leader. Le basculement reprend progressivement après un délai. Si les nœuds sont vraiment en panne, basculez-les maintenant.';

/** The French texts about unreachable nodes and their tasks. */
export const failoverFr = {
  problems: {
    'node.disconnectedUntil':
      'Le nœud {node} est déconnecté du leader, mais d’autres nœuds le joignent. Ses tâches continuent. Il sera déclaré hors ligne à {expiry}.',
    'node.disconnected':
      'Le nœud {node} est déconnecté du leader, mais d’autres nœuds le joignent. Ses tâches continuent.',
    'node.held':
      'Le nœud {node} est devenu injoignable avec la plupart des autres nœuds : son basculement est suspendu.',
    'node.poweredOff': 'Le nœud {node} est déclaré éteint.',
    'node.returned': 'Arrêtée, car {node} est revenu et la tâche d’origine y tourne toujours.',
    'cluster.failoverHeld':
      'Le basculement est suspendu pour {count} des {total} nœuds, car la plupart sont devenus injoignables en même temps. Leurs tâches tournent peut-être encore.',
    'task.held': '{node} est injoignable et son basculement est suspendu. La tâche tourne peut-être encore.',
    'task.adoptable':
      '{node} est injoignable. La tâche tourne peut-être encore et sera conservée si le nœud revient à temps.',
    'task.poweredOff': '{node} est éteint : la tâche ne tourne plus.',
    'sched.atMostOnce': 'En attente de l’arrêt de la tâche précédente sur {node}.',
    'sched.adoption': '{node} est revenu, et la tâche précédente y tourne peut-être encore.',
    'sched.lease': 'En attente de l’arrêt de la tâche précédente sur {node}, ou de l’expiration de son bail.',
    'start.lease': 'La tâche attend un bail du leader.',
    'run.lease': 'La tâche a été arrêtée, car {node} n’a pas pu renouveler son bail auprès du leader.',
    'manager.tooFewForLeases':
      'Le basculement automatique nécessite trois managers, mais le cluster en a {count}. Si l’un tombe en panne, les tâches de {services} s’arrêtent.',
  },
  next: {
    'sched.lease':
      'Aucune action n’est requise. Un bail expire environ 20 secondes après que son nœud a perdu le leader.',
    'start.lease':
      'Aucune action n’est requise. Après une restauration ou un nouveau cluster forcé, le leader attend 76 secondes que les baux précédents expirent.',
    'run.lease':
      'Vérifiez que {node} est démarré et peut joindre les managers, et que ceux-ci ont un quorum.',
    'manager.tooFewForLeases':
      'Promouvez des nœuds pour avoir trois managers, ou réglez skep.failover sur manual.',
    'node.disconnected':
      'Vérifiez la connexion de {node} aux managers. Pour remplacer ses tâches maintenant, basculez-le.',
    'node.held': HOLD_STEP,
    'cluster.failoverHeld': HOLD_STEP,
    'task.held': HOLD_STEP,
    'node.poweredOff': 'Redémarrez l’hôte ou retirez le nœud.',
    'node.returned': 'Aucune action n’est requise. La tâche d’origine continue.',
    'task.adoptable': 'Vérifiez que {node} est démarré et peut joindre les managers.',
    'task.poweredOff': 'Aucune action n’est requise. La tâche est remplacée si possible.',
    'sched.atMostOnce':
      'La tâche ne doit pas tourner en double. Si {node} est hors ligne, remettez-le en ligne, ou éteignez-le et confirmez qu’il est éteint.',
    'sched.adoption':
      'Aucune action n’est requise. Cette tâche ne démarrera que si la précédente est arrêtée.',
  },
  lacks: {
    'node.disconnected': 'Déconnecté du leader.',
    'node.held': 'Hors ligne.',
    'node.poweredOff': 'Éteint.',
  },
  events: {
    'node.disconnected': 'Le nœud {name} est déconnecté du leader, mais d’autres nœuds le joignent.',
    'node.failover': '{by} a basculé le nœud {name}.',
    'node.powered-off': '{by} a confirmé que le nœud {name} est éteint.',
    'failover.held': 'Le basculement est suspendu : {silent} nœuds sur {total} sont injoignables.',
    'failover.resumed': 'Le basculement du nœud {name} a repris.',
    'task.fenced': '{place} a été arrêtée, car {node} n’a pas pu renouveler son bail.',
    'task.adopted': '{place} a continué de tourner sur {node} et a été réadoptée.',
  },
  notices: {
    'over.failover': 'Le basculement n’est plus suspendu',
  },
} as const;

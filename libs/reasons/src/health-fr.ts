/** The French texts of findings about managers, backups, operations and the checks themselves. */
export const healthFr = {
  problems: {
    'service.unpublished': 'Un port n’est pas publié, car aucun port ou aucune adresse ingress n’est libre.',
    'service.excludedNode':
      'Des tâches tournent sur un nœud qui ne satisfait plus {constraint}, et ne peuvent pas y redémarrer : {tasks}.',
    'check.failed': 'La vérification « {check} » n’a pas pu s’exécuter : {error}',
    'cluster.notLeader':
      'L’utilisation, le trafic, l’autoscaling et les notifications ne sont pas vérifiés : le leader n’a pas répondu.',
    'cluster.unprobed':
      'Le chemin de données n’est pas vérifié sur {nodes} : sonde sans résultat ou aucun pair qui sonde.',
    'cluster.certificateEarly': 'Le certificat de {node} n’est pas encore valide.',
    'usage.unknown':
      'Le CPU, la mémoire et le disque ne sont pas vérifiés sur {nodes} : aucune mesure récente.',
    'manager.two': 'Deux managers ne tolèrent aucune panne : si l’un tombe, le cluster perd le quorum.',
    'manager.even': '{count} managers ne tolèrent pas plus de pannes que {fewer}.',
    'manager.many': '{count} managers ralentissent chaque modification.',
    'manager.unchecked': 'Le manager {node} n’a pas signalé l’état de son disque ni de sa base d’historique.',
    'manager.leftBehind': 'Le manager {node} ne reçoit plus les modifications du cluster.',
    'manager.diskFull':
      'Le disque du manager {node} est plein. Il cesse d’écrire et cède le rôle de leader si possible.',
    'manager.diskSlow': 'Les écritures du manager {node} sont lentes. Il cède le rôle de leader si possible.',
    'manager.controller': 'Un traitement de fond du manager {node} échoue sans cesse : {error}',
    'history.off': 'La base d’historique est désactivée sur {node}.',
    'history.down': 'La base d’historique de {node} ne fonctionne pas : {reason}',
    'service.inProgress': 'Démarrage ou mise à jour, {healthy} sur {desired} en cours d’exécution.',
    'service.jobInProgress': 'Job en cours, {healthy} sur {desired} terminées.',
    'stack.quarantined':
      'La stack {self} est une copie restaurée en quarantaine. Elle n’a aucun accès sortant, et ses planifications et déploiements automatiques sont suspendus.',
    'stack.stopped': 'La stack {self} est arrêtée.',
    'backup.none': 'Aucune sauvegarde n’est encore terminée.',
    'backup.unscheduled': 'Les sauvegardes ne sont pas planifiées.',
    'channel.unverified':
      'Les notifications vers {self} ont échoué, et le leader actuel n’en a pas encore envoyé.',
    'cluster.auditForwarding': 'Le journal d’audit n’est pas transmis à {destinations} : {error}',
    'cluster.auditForwardingPending':
      'Aucun envoi du journal d’audit à {destinations} n’est encore confirmé.',
    'cluster.auditLost':
      'Des entrées d’audit n’ont pas été transmises à {destinations}, car le leader ne les avait plus.',
    'channel.failing': 'Les notifications vers {self} ne sont pas remises : {error}',
    'upgrade.behind': 'Ces nœuds exécutent une version de Skep plus ancienne que celle du cluster : {nodes}.',
    'upgrade.failed': 'La mise à niveau s’est arrêtée à {node} : {error}',
    'rebalance.failed': 'Une tâche n’a pas pu être déplacée vers {node} : {error}',
  },
  next: {
    'service.unpublished': 'Publiez un port fixe, ou supprimez des services inutilisés.',
    'service.excludedNode':
      'Corrigez le nœud ou les contraintes de {self}, ou rendez un autre nœud éligible. Déplacez les volumes locaux avec leurs tâches. Pour arrêter les tâches, drainez le nœud.',
    'check.failed': 'Signalez ce bug. Aucune alerte n’est résolue tant qu’il persiste.',
    'cluster.notLeader': 'Réessayez.',
    'cluster.unprobed': 'Attendez la prochaine sonde.',
    'cluster.certificateEarly': 'Vérifiez les horloges des managers et de ce nœud.',
    'usage.unknown': 'Attendez la prochaine mesure. Si aucune n’arrive, vérifiez ces nœuds.',
    'manager.two': 'Ajoutez un troisième manager, ou rétrogradez-en un.',
    'manager.even': 'Ajoutez un manager, ou rétrogradez-en un.',
    'manager.many': 'Rétrogradez-en certains. Trois ou cinq suffisent pour tout cluster.',
    'manager.unchecked': 'Si cela dure, lisez le journal du manager.',
    'manager.leftBehind':
      'Il est rétrogradé dès qu’il joint les autres managers. Sinon, exécutez-y swarm leave --force et rejoignez le cluster.',
    'manager.diskFull': 'Libérez-y de l’espace disque.',
    'manager.diskSlow': 'Déplacez ses données vers un disque plus rapide.',
    'manager.controller': 'Lisez le journal de ce manager. Le traitement est réessayé automatiquement.',
    'history.off': 'Activez-la pour conserver le journal d’audit, les événements et les révisions.',
    'history.down': 'Lisez le journal de ce manager. Les services ne sont pas affectés.',
    'service.inProgress': 'Attendez ses tâches.',
    'service.jobInProgress': 'Attendez ses tâches.',
    'stack.quarantined': 'Remplacez ses secrets et adresses de production, puis levez la quarantaine.',
    'stack.stopped': 'Démarrez-la pour relancer ses services.',
    'backup.none': 'Lancez une sauvegarde maintenant.',
    'backup.unscheduled': 'Planifiez-les vers une destination extérieure au cluster.',
    'cluster.auditForwarding':
      'Vérifiez le destinataire, et que le leader peut le joindre. Les entrées seront envoyées à son retour.',
    'cluster.auditLost': 'Exportez les entrées manquantes depuis un autre manager.',
    'channel.failing': 'Corrigez le canal, puis envoyez un message de test.',
    'channel.unverified': 'Envoyez un message de test.',
    'upgrade.behind': 'Mettez-les à niveau. D’ici là, il leur manque les dernières fonctions et corrections.',
    'upgrade.failed': 'Corrigez la cause, puis reprenez ou annulez la mise à niveau.',
    'rebalance.failed': 'Corrigez la cause ou ajoutez une contrainte de placement, puis rééquilibrez.',
  },
} as const;

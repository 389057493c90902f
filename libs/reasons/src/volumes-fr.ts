/** Texts about volumes and their copies. */
export const volumesFr = {
  problems: {
    'sched.volumeNodeDown': 'Le volume {volume} est sur {node}, qui est hors ligne.',
    'sched.volumeNodeRemoved': 'Le volume {volume} est sur {node}, qui a été retiré du cluster.',
    'sched.volumeNodeDrained': 'Le volume {volume} est sur {node}, qui est drainé.',
    'sched.volumeNodePaused': 'Le volume {volume} est sur {node}, qui est en pause.',
    'sched.volumeNodeUnfit':
      'Le volume {volume} est sur {node}, qui ne peut pas exécuter la tâche : {cause}.',
    'sched.volumeAmbiguous': 'Le volume {volume} a des copies différentes sur {nodes}.',
    'sched.volumeStale': 'La copie du volume {volume} sur {nodes} est obsolète.',
    'sched.volumeEmpty': 'Le volume {volume} sur {node} contenait des données, mais il est vide.',
    'sched.volumeAbsent':
      'Le volume {volume} sur {node} contenait des données, mais son répertoire ou son disque est absent.',
    'sched.volumeOutdated':
      'La copie du volume {volume} sur {node} n’est pas l’état le plus récent de ses données.',
    'sched.volumeDiverged': 'La copie du volume {volume} sur {node} a divergé d’une copie sur un autre nœud.',
    'sched.volumeSuperseded':
      'Le volume {volume} sur {node} a été déplacé ou remplacé, et aucun nœud n’a signalé la copie à jour.',
    'volume.held': 'Arrêtée, car le volume {volume} sur {node} n’a peut-être pas ses données à jour.',
    'sched.volumeMissing': 'Le volume externe {volume} n’existe sur aucun nœud.',
    'sched.volumeNotShared':
      'Le volume partagé {volume} n’existe que sur {nodes} ; ce nœud créerait un volume vide.',
    'sched.volumeSplit': 'Le volume {volume} est sur {node}, mais le volume {other} est sur {otherNode}.',
    'sched.volumeMoving': 'Le volume {volume} est en cours de déplacement vers {node}.',
    'sched.volumeRestoring': 'Le volume {volume} est en cours de restauration sur {node}.',
    'sched.volumeSearching': 'Recherche de {volume} sur les nœuds.',
    'volume.transfer': 'Arrêtée pendant le transfert du volume {volume} vers {node}.',
    'volume.found': 'Arrêtée, car la tâche précédente a laissé des données dans {volume}.',
    'volume.replaced': 'Arrêtée, car une autre copie a remplacé le volume {volume} sur {node}.',
    'volume.failover': 'Démarré sur {node} sans les données du volume {volume}, qui est sur {from}.',
    'volume.removed':
      'Le volume {volume} a été supprimé de {node}. Les nouvelles tâches démarrent sans ses données.',
    'volume.move-failed': 'Le déplacement du volume {volume} vers {node} a échoué : {why}',
    'volume.restore-failed': 'La restauration du volume {volume} sur {node} a échoué : {why}',
  },
  next: {
    'sched.volumeNodeDown':
      'Remettez {node} en ligne. S’il est perdu, restaurez ses volumes sur un autre nœud depuis une sauvegarde.',
    'sched.volumeNodeRemoved':
      'Rattachez l’hôte au cluster avec ses données, ou restaurez ses volumes sur un autre nœud depuis une sauvegarde.',
    'sched.volumeNodeDrained':
      'Activez {node}, ou déplacez le volume vers un autre nœud avec « swarm volume move {volume} ».',
    'sched.volumeNodePaused':
      'Activez {node}, ou déplacez le volume vers un autre nœud avec « swarm volume move {volume} ».',
    'sched.volumeNodeUnfit': 'Adaptez {node} à la tâche, ou déplacez le volume vers un nœud éligible.',
    'sched.volumeAmbiguous':
      'Comparez les copies, puis choisissez celle à utiliser. Les autres sont conservées.',
    'sched.volumeStale':
      'Retrouvez la copie à jour, ou restaurez le volume depuis une sauvegarde. « swarm volume use » sélectionne une copie obsolète, sans les écritures ultérieures.',
    'sched.volumeEmpty':
      'Montez son disque, ou restaurez le volume. Pour démarrer sans les données, lancez « swarm volume use » avec --empty.',
    'sched.volumeAbsent':
      'Montez son disque, ou restaurez le volume. Pour démarrer sans les données, lancez « swarm volume use » avec --empty.',
    'sched.volumeOutdated':
      'Restaurez la dernière sauvegarde, ou acceptez cette copie avec « swarm volume use ».',
    'sched.volumeDiverged':
      'Chaque copie contient des écritures absentes de l’autre. Comparez-les, puis choisissez-en une avec « swarm volume use ».',
    'sched.volumeSuperseded':
      'Démarrez le nœud qui a la copie à jour. S’il est perdu, restaurez le volume, ou choisissez une copie avec « swarm volume use ».',
    'volume.held': 'Une nouvelle tâche démarre dès que les données sont disponibles.',
    'sched.volumeMissing': 'Créez le volume sur un nœud, ou restaurez-le depuis une sauvegarde.',
    'sched.volumeNotShared': 'Ajoutez le pilote et ses options au montage, ou créez le volume sur ce nœud.',
    'sched.volumeSplit': 'Déplacez l’un des volumes pour que les deux soient sur le même nœud.',
    'sched.volumeMoving': 'Aucune action n’est requise. La tâche démarre à la fin du déplacement.',
    'sched.volumeRestoring': 'Aucune action n’est requise. La tâche démarre à la fin de la restauration.',
    'sched.volumeSearching':
      'Attendez la réponse de tous les nœuds. Si l’attente se prolonge, vérifiez qu’aucun nœud n’est hors ligne.',
    'volume.transfer': 'Aucune action n’est requise. Une nouvelle tâche démarre à la fin du transfert.',
    'volume.found': 'Aucune action n’est requise. Une nouvelle tâche démarre avec ces données.',
    'volume.replaced': 'Aucune action n’est requise. Une nouvelle tâche démarre sur la copie à jour.',
    'volume.failover':
      'Quand {from} sera disponible, sélectionnez sa copie pour retrouver les données. Pour que les tâches attendent leurs données, lancez « swarm update --volume-failover=false ».',
    'volume.removed': 'S’il s’agit d’une erreur, restaurez le volume depuis une sauvegarde.',
    'volume.move-failed': 'La copie source est intacte. Corrigez la cause, puis relancez le déplacement.',
    'volume.restore-failed': 'Corrigez la cause, puis relancez la restauration.',
  },
  events: {
    'volume.warning': 'Données en danger : {why}',
    'volume.failover': '{name} a démarré sur {node} sans les données du volume {volume}, qui est sur {from}.',
    'volume.removed':
      'Le volume {name} a été supprimé de {node}. Les nouvelles tâches de {services} démarrent sans ses données.',
    'volume.moved': 'Le volume {name} a été déplacé vers {node}.',
    'volume.held':
      'Les données du volume {name} sur {node} sont absentes ou périmées. Ses tâches sont en attente.',
    'volume.superseded': 'La copie à jour du volume {name} est sur {node}, et non sur {from}.',
    'volume.restored': 'Le volume {name} a été restauré sur {node}.',
    'volume.move-failed': 'Le déplacement du volume {name} vers {node} a échoué : {why}',
    'volume.move-cancelled': 'Le déplacement du volume {name} vers {node} a été annulé.',
    'volume.restore-failed': 'La restauration du volume {name} sur {node} a échoué : {why}',
    'volume.restore-cancelled': 'La restauration du volume {name} sur {node} a été annulée.',
  },
} as const;

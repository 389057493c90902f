const PROMOTE_STEP =
  'Remettez {node} en ligne, ou promouvez la copie de secours. Une promotion perd les écritures que cette copie n’a pas reçues.';

/** Texts about replicated volumes. */
export const replicationFr = {
  problems: {
    'sched.volumeStandby':
      'Le volume {volume} est sur {node}, qui est indisponible. Il a une copie de secours sur {standby}.',
    'replication.noStandbyNode':
      'Le volume {volume} a {count} copie(s) de secours sur {wanted}, car aucun autre nœud n’est éligible.',
    'replication.notConverted':
      'Le volume {volume} sur {node} n’a pas pu être converti pour la réplication : {why}',
    'replication.primaryFailed': '{node} ne peut pas prendre d’instantanés du volume {volume} : {why}',
    'replication.nearlyFull': 'Le volume {volume} sur {node} est presque plein.',
    'replication.noPrimary':
      'Le volume {volume} a des copies de secours, mais aucun nœud n’a signalé sa copie principale.',
    'replication.noStandbyState':
      'Le volume {volume} ne peut pas basculer : {node} est injoignable, et aucune copie de secours joignable n’a un état complet.',
    'replication.failoverManual':
      'Le volume {volume} attend un basculement manuel, car {node} est injoignable. Une copie de secours a l’état du {stateAt}.',
    'replication.failoverLag':
      'Le volume {volume} ne bascule pas depuis {node} : la copie de secours la plus récente a l’état du {stateAt}, et dépasse le retard maximal de {maxLag}.',
    'replication.promotionFailed': 'Aucune copie de secours du volume {volume} n’a pu être promue : {why}',
    'replication.primaryLost':
      'Le volume {volume} est sur {node}, qui est injoignable. Il a une copie de secours sur {standby}.',
    'replication.failingOver': 'Le volume {volume} bascule de {node} vers une copie de secours.',
    'replication.standbyFailed':
      'La copie de secours du volume {volume} sur {standby} ne peut pas recevoir d’instantanés : {why}',
    'replication.lagging':
      'La copie de secours du volume {volume} sur {standby} a plus de {maxLag} de retard.',
    'replication.unreachable': 'La copie de secours du volume {volume} sur {standby} est injoignable.',
    'replication.unprotected': 'Le volume {volume} n’a aucune copie de secours à jour.',
    'replication.firstSync':
      'Le volume {volume} n’a pas de copie de secours avant la fin de sa première synchronisation.',
    'replication.failoverBlocked':
      '{self} ne peut pas basculer automatiquement, car ses données dans {volume} sur {node} n’ont aucune copie de secours.',
    'replication.diverged':
      'Le volume {volume} sur {node} contient les dernières écritures de {origin}, qu’aucune copie de secours n’a reçues avant un basculement.',
    'volume.promoted':
      'Le volume {volume} a basculé de {from} vers {node} avec l’état du {stateAt}. Les écritures ultérieures n’y sont pas.',
    'volume.noBackupReplicated':
      'Aucune sauvegarde n’inclut {names}. Une copie de secours n’est pas une sauvegarde : elle reçoit aussi chaque suppression et chaque corruption.',
    'volume.convert-failed': 'La conversion du volume {volume} sur {node} a échoué : {why}',
    'volume.switchover-failed': 'La permutation du volume {volume} vers {node} a échoué : {why}',
    'volume.failover-failed': 'Le basculement du volume {volume} vers {node} a échoué : {why}',
  },
  next: {
    'sched.volumeStandby':
      'Avec le basculement automatique, la tâche démarre sur une copie de secours. Sinon, remettez {node} en ligne, ou promouvez cette copie.',
    'replication.noStandbyNode':
      'Ajoutez ou activez un nœud qui satisfait les contraintes de placement et n’a aucun volume de ce nom, ou réduisez skep.standbys.',
    'replication.notConverted':
      'Corrigez la cause. La conversion est retentée toutes les heures, et après une mise à jour du service.',
    'replication.primaryFailed':
      'Corrigez la cause sur {node}. D’ici là, les copies de secours ne reçoivent aucune modification.',
    'replication.nearlyFull':
      'Supprimez des fichiers, augmentez skep.volume-size, ou libérez de l’espace disque sur {node}.',
    'replication.noPrimary':
      'Démarrez le nœud qui a le volume. S’il est perdu, promouvez une copie de secours.',
    'replication.noStandbyState':
      'Remettez en ligne {node} ou une copie de secours. S’ils sont perdus, restaurez le volume depuis une sauvegarde.',
    'replication.failoverManual': PROMOTE_STEP,
    'replication.failoverLag': PROMOTE_STEP,
    'replication.promotionFailed': 'Corrigez la cause. Le leader réessaie automatiquement.',
    'replication.primaryLost': PROMOTE_STEP,
    'replication.failingOver':
      'Aucune action n’est requise. La copie de secours est promue dès qu’aucune tâche ne peut plus s’exécuter sur {node}.',
    'replication.standbyFailed':
      'Corrigez la cause sur {standby}. Si elle persiste, un autre nœud éligible reçoit la copie de secours.',
    'replication.lagging':
      'Vérifiez le réseau et les disques du nœud principal et de {standby}. Le basculement automatique n’utilise pas cette copie.',
    'replication.unreachable':
      'Remettez {standby} en ligne. Après cinq minutes, un autre nœud éligible reçoit la copie de secours.',
    'replication.unprotected':
      'Vérifiez la progression de ses copies de secours. Tant qu’aucune n’est à jour, le volume ne bascule pas.',
    'replication.firstSync': 'Aucune action n’est requise.',
    'replication.failoverBlocked':
      'Définissez le label skep.standbys. Si ces données peuvent être perdues, définissez plutôt skep.disposable.',
    'replication.diverged':
      'Pour l’inspecter, lancez « docker run --rm -it -v {volume}:/data:ro IMAGE » sur {node}. Supprimez-le quand vous n’en avez plus besoin.',
    'volume.promoted':
      'Vérifiez si les écritures perdues comptent. À son retour, {from} les conserve dans un volume distinct et reçoit une copie de secours.',
    'volume.noBackupReplicated':
      'Planifiez des sauvegardes de ces données avec « swarm backup schedule », ou ajoutez-leur le label skep.disposable.',
    'volume.convert-failed':
      'Le volume est intact. Corrigez la cause, puis mettez le service à jour pour réessayer.',
    'volume.switchover-failed':
      'La copie principale est intacte. Corrigez la cause, puis relancez la promotion.',
    'volume.failover-failed': 'Corrigez la cause, puis relancez la promotion.',
  },
  events: {
    'volume.converted': 'Le volume {name} sur {node} a été converti pour la réplication.',
    'volume.switched-over': 'Le volume {name} a été permuté de {from} vers {node} sans perte.',
    'volume.promoted':
      'Le volume {name} a basculé de {from} vers {node} avec l’état du {stateAt}. Les écritures ultérieures n’y sont pas.',
    'volume.convert-failed': 'La conversion du volume {name} sur {node} a échoué : {why}',
    'volume.convert-cancelled': 'La conversion du volume {name} sur {node} a été annulée.',
    'volume.switchover-failed': 'La permutation du volume {name} vers {node} a échoué : {why}',
    'volume.switchover-cancelled': 'La permutation du volume {name} vers {node} a été annulée.',
    'volume.failover-failed': 'Le basculement du volume {name} vers {node} a échoué : {why}',
    'volume.failover-cancelled': 'Le basculement du volume {name} vers {node} a été annulé.',
  },
  notices: {
    'volume.promoted': '{count} volumes ont basculé vers une copie de secours',
    'volume.convert-failed': '{count} conversions de volume ont échoué',
    'volume.switchover-failed': '{count} permutations de volume ont échoué',
    'volume.failover-failed': '{count} basculements de volume ont échoué',
  },
} as const;

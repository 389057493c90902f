import { autoscaleFr } from './autoscale-fr.ts';
import { failoverFr } from './failover-fr.ts';
import { imageWatchFr } from './image-watch-fr.ts';
import { replicationFr } from './replication-fr.ts';
import { schedulesFr } from './schedules-fr.ts';
import { USAGE_FR } from './usage-fr.ts';

/** The French titles of notifications. */
export const noticesFr = {
  ...failoverFr.notices,
  ...replicationFr.notices,
  service: '{count} services sont défaillants',
  rollout: '{count} mises à jour sont bloquées',
  node: '{count} nœuds sont hors ligne',
  manager: '{count} managers sont injoignables',
  backup: '{count} problèmes de sauvegarde demandent votre attention',
  certificate: '{count} certificats nécessitent votre attention',
  disk: '{count} disques sont presque pleins',
  updated: '{count} mises à jour terminées',
  'deployment.failure': '{count} déploiements ont échoué',
  'deployment.undone': '{count} déploiements annulés par un rollback',
  rolledBack: '{count} mises à jour annulées par un rollback',
  'volume.failover': '{count} basculements de volume : des services ont démarré sans leurs données',
  'volume.removed': '{count} volumes utilisés par des services ont été supprimés',
  'volume.move-failed': '{count} déplacements de volume ont échoué',
  'stack.moveFailed': '{count} déplacements de stack ont échoué',
  'stack.restoreFailed': '{count} restaurations de stack ont échoué',
  'volume.restore-failed': '{count} restaurations de volume ont échoué',
  nodeConditions: '{count} nœuds demandent une intervention',
  ...autoscaleFr.notices,
  ...schedulesFr.notices,
  ...imageWatchFr.notices,
  ...USAGE_FR.notices,
  'over.service': '{name} est rétabli',
  'over.rollout': 'La mise à jour de {name} n’est plus bloquée',
  'over.node': 'Le nœud {name} est rétabli',
  'over.quorum': 'Le manager {name} a retrouvé le quorum',
  'over.manager': 'Le manager {name} est de nouveau joignable',
  'over.backup': 'Alerte résolue : {name}',
  'over.certificate': 'Le certificat de {name} a été renouvelé',
  'over.disk': 'L’utilisation du disque de {name} est revenue à la normale',
  'overAll.service': '{count} services sont rétablis',
  'overAll.rollout': '{count} mises à jour ne sont plus bloquées',
  'overAll.node': '{count} nœuds sont rétablis',
  'overAll.manager': '{count} managers sont de nouveau joignables',
  'overAll.backup': '{count} alertes de sauvegarde résolues',
  'overAll.certificate': '{count} certificats ont été renouvelés',
  'overAll.disk': 'L’utilisation de {count} disques est revenue à la normale',
  finding: '{count} constats demandent votre attention',
  'over.finding': 'Alerte résolue : {name} ({code})',
  'overAll.finding': '{count} alertes résolues',
  more: 'et {count} de plus',
  held: 'Limite de notifications atteinte',
  heldText:
    'Les notifications suivantes seront regroupées et envoyées quand le débit repassera sous {count} messages par heure.',
  test: 'Notification de test pour {channel}',
  testText: 'Ce canal reçoit les notifications du cluster {cluster}.',
} as const;

/** The French texts about rollouts, rollbacks and tasks that fail to start. */
export const rolloutsFr = {
  problems: {
    'run.retrying': '{rejections} échecs de démarrage en {t} ; nouvelle tentative après {d}.',
    'stack.services': 'Services présentant un problème : {count} sur {total}.',
    'stack.failed': 'Le dernier déploiement a échoué : {message}',
    'stack.rolledBack': 'Le dernier déploiement a été annulé par un rollback : {message}',
    'stack.syncFailed': 'La synchronisation Git échoue : {message}',
    'stack.incomplete': 'Le dernier déploiement n’a enregistré qu’une partie de ses modifications.',
    'update.cause': 'Cause : {message}.',
    'update.retrying':
      'Nouvelles tentatives jusqu’à {expiry} ; la mise à jour reprend dès que la cause est corrigée.',
    'update.lastGood': 'La dernière révision valide reste en service (tâches : {count} sur {desired}).',
    'service.pullFailed': 'Échec du téléchargement de l’image, {healthy} sur {desired} en exécution.',
    'service.startFailed': 'Échec du démarrage des tâches, {healthy} sur {desired} en exécution.',
    'service.rollbackPausedBy': 'Rollback suspendu par {rollbackBy}.',
  },
  next: {
    'service.rollbackPausedBy': 'Reprenez le rollback.',
    'run.retrying': 'Consultez l’erreur de la tâche précédente.',
    'stack.services': 'Suivez l’étape indiquée pour chaque service.',
    'stack.failed': 'Corrigez la cause et redéployez, ou lancez un rollback.',
    'stack.rolledBack': 'Corrigez la cause, puis redéployez.',
    'stack.syncFailed': 'Corrigez la cause, puis relancez la synchronisation.',
    'stack.incomplete': 'S’il a été interrompu, redéployez le même fichier.',
    'update.cause': 'Corrigez la cause, puis relancez la mise à jour.',
    'update.retrying': 'Corrigez la cause.',
    'update.lastGood': 'Aucune action n’est nécessaire.',
    'run.loopNoCode': 'Consultez l’erreur de la tâche précédente.',
    'service.pullFailed': 'Vérifiez le nom de l’image et les identifiants du registre.',
    'service.startFailed': 'Examinez les tâches du service.',
  },
  events: {
    'deployment.live': 'Le déploiement de {name} est en service.',
    'deployment.failed': 'Le déploiement de {name} a échoué : {why}',
    'deployment.rolledBack': 'Le déploiement de {name} a été annulé par un rollback.',
    'rollout.blocked': 'Déploiement de {name} bloqué : la dépendance {dependency} a échoué.',
    'rollout.completed': 'Mise à jour de {name} terminée.',
    'rollout.incomplete':
      'Mise à jour de {name} terminée, mais de nouvelles tâches ont échoué (slots : {failed} sur {total}).',
    'rollout.paused':
      'Mise à jour de {name} suspendue : de nouvelles tâches ont échoué (slots : {failed} sur {total}).',
    'rollout.paused.cause': 'Mise à jour de {name} suspendue : {cause}',
    'rollout.paused.cause.rollback': 'Rollback de {name} suspendu : {cause}',
    'rollout.rolled-back.cause': 'Rollback de {name} : {cause}',
    'rollout.pausedBy': '{by} a suspendu la mise à jour de {name}.',
    'rollout.resumed': '{by} a repris la mise à jour de {name}.',
    'rollout.rolled-back':
      'Rollback de {name} : de nouvelles tâches ont échoué (slots : {failed} sur {total}).',
    'rollout.completed.rollback': 'Rollback de {name} terminé.',
    'rollout.incomplete.rollback':
      'Rollback de {name} terminé, mais des tâches ont échoué (slots : {failed} sur {total}).',
    'rollout.paused.rollback':
      'Rollback de {name} suspendu : des tâches ont échoué (slots : {failed} sur {total}).',
    'rollout.pausedBy.rollback': '{by} a suspendu le rollback de {name}.',
    'rollout.resumed.rollback': '{by} a repris le rollback de {name}.',
    'service.updated.rollback': '{by} a lancé le rollback du service {name}.',
    'stack.deployed.rollback': '{by} a lancé le rollback de la stack {name} vers la révision {toRevision}.',
    'task.reason': '{place} : {reason}',
    'task.retrying': '{place} : {count} échecs de démarrage en {within} ; les tentatives continuent.',
  },
} as const;

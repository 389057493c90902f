/** The French texts about staged updates and sleeping services. */
export const trafficFr = {
  problems: {
    'service.staging': 'Démarrage de la nouvelle révision à côté de la dernière bonne révision.',
    'service.canary': 'Le canary reçoit {weight} % des requêtes.',
    'service.awaitingPromotion': 'La nouvelle révision de {self} attend sa promotion.',
    'service.canaryUnproven':
      'Le canary de {self} reste à {weight} % : il a trop peu de réponses réussies, ou ses résultats sont trop proches d’une limite.',
    'service.sleep.noDomain':
      '{self} ne se met jamais en veille, car aucun service de sa stack n’a à la fois un domaine et le label skep.sleep.',
    'service.sleep.tooLarge':
      '{self} ne se met jamais en veille, car plus de 100 services de sa stack ont le label skep.sleep.',
  },
  next: {
    'service.staging': 'Aucune action n’est nécessaire.',
    'service.canary': 'Pour l’interrompre, lancez un rollback.',
    'service.awaitingPromotion': 'Testez-la, puis promouvez-la ou lancez un rollback.',
    'service.canaryUnproven':
      'Vérifiez ses résultats. Attendez ensuite plus de trafic, promouvez-le ou lancez un rollback.',
    'service.sleep.noDomain': 'Posez le label sur le service qui porte le domaine.',
    'service.sleep.tooLarge': 'Scindez la stack.',
  },
  events: {
    'rollout.step': 'Le canary de {name} reçoit {weight} % des requêtes.',
    'rollout.awaiting-promotion': 'La nouvelle révision de {name} attend sa promotion.',
    'rollout.promoted': '{by} a promu la mise à jour de {name}.',
    'service.slept': '{name} est en veille après {idle} sans requête.',
    'service.woke': '{name} se réveille.',
  },
} as const;

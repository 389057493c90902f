/** The French texts about autoscaling. */
export const autoscaleFr = {
  problems: {
    'autoscale.stable': 'L’utilisation de {service} est proche de sa cible.',
    'autoscale.measuring':
      'L’autoscaler attend les métriques de tous les réplicas de {service}. D’ici là, il ne réduit pas leur nombre.',
    'autoscale.scalingUp':
      '{service} aura plus de réplicas dans {seconds} s si son utilisation reste élevée.',
    'autoscale.scalingDown':
      '{service} aura moins de réplicas dans {seconds} s si son utilisation reste faible.',
    'autoscale.atMinimum': '{service} est à son nombre minimal de réplicas ({min}).',
    'autoscale.atMaximum':
      '{service} est à son nombre maximal de réplicas ({max}), mais son utilisation en demande {recommended}.',
    'autoscale.pending':
      'Le nombre de réplicas de {service} n’augmente pas, car certaines de ses tâches sont en attente.',
    'autoscale.metricsMissing':
      'Le nombre de réplicas de {service} ne diminue pas, car il manque des métriques de {nodes}.',
    'autoscale.updating': 'L’autoscaling de {service} attend la fin de la mise à jour ou du rollback.',
    'autoscale.updatePaused':
      'L’autoscaling de {service} est suspendu tant que sa mise à jour ou son rollback est en pause.',
    'autoscale.paused': 'L’autoscaling de {service} est en pause, car le service a 0 réplica ou est arrêté.',
    'autoscale.invalid': 'L’autoscaling de {service} est inactif : {error}',
  },
  next: {
    'autoscale.stable': 'Aucune action n’est nécessaire.',
    'autoscale.measuring':
      'Si cela dure plus de quelques minutes, vérifiez que les tâches sont en cours d’exécution et, pour une cible de requêtes, qu’un proxy fonctionne.',
    'autoscale.scalingUp': 'Aucune action n’est nécessaire.',
    'autoscale.scalingDown': 'Aucune action n’est nécessaire.',
    'autoscale.atMinimum': 'Aucune action n’est nécessaire.',
    'autoscale.atMaximum': 'Augmentez le maximum ou la cible.',
    'autoscale.pending':
      'Ajoutez des nœuds, ou modifiez les réservations, les ports de l’hôte ou le placement du service.',
    'autoscale.metricsMissing':
      'Vérifiez ces nœuds et leurs proxys. Drainez ou retirez un nœud qui reste hors ligne.',
    'autoscale.updating': 'Modifiez le nombre de réplicas manuellement si le service ne peut pas attendre.',
    'autoscale.updatePaused': 'Reprenez la mise à jour, ou lancez un rollback.',
    'autoscale.paused': 'Choisissez un nombre de réplicas dans sa plage, ou démarrez sa stack.',
    'autoscale.invalid': 'Corrigez ou retirez les labels d’autoscaling.',
  },
  notices: {
    autoscale: '{count} services ne peuvent pas s’adapter à leur utilisation',
    'over.autoscale': 'L’autoscaling de {name} est revenu à la normale',
    'overAll.autoscale': 'L’autoscaling de {count} services est revenu à la normale',
  },
  events: {
    'service.autoscaled':
      'Le service {name} est passé de {from} à {to} réplicas pour respecter sa plage d’autoscaling.',
    'service.autoscaled.cpu':
      'L’autoscaling a fait passer {name} de {from} à {to} réplicas : l’utilisation était de {observed} CPU par tâche, pour une cible de {target}.',
    'service.autoscaled.memory':
      'L’autoscaling a fait passer {name} de {from} à {to} réplicas : la mémoire utilisée était de {observed} Mio par tâche, pour une cible de {target} Mio.',
    'service.autoscaled.requests':
      'L’autoscaling a fait passer {name} de {from} à {to} réplicas : le débit était de {observed} requêtes/s par tâche, pour une cible de {target}.',
  },
};

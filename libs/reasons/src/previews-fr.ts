/** The French texts about previews. */
export const previewsFr = {
  problems: {
    'preview.serverFailing': 'Les previews de {self} ne suivent pas le serveur Git : {error}',
    'preview.certificateLimit':
      'Des previews de {self} attendent leur certificat, car le reste de la limite hebdomadaire de l’autorité de certification est réservé à la production.',
    'preview.failed': 'Des previews de {self} ont échoué : {names}.',
    'preview.awaitingApproval':
      'Des previews de {self} viennent d’un fork ou d’un bot et attendent une approbation : {names}.',
    'preview.queued': 'Des previews de {self} attendent, car le nombre maximal est atteint : {names}.',
    'preview.removalStuck': 'La suppression de previews de {self} ne se termine pas : {names}.',
  },
  next: {
    'preview.serverFailing':
      'Vérifiez le serveur et le jeton. D’ici là, les previews restent telles quelles.',
    'preview.certificateLimit': 'Importez un certificat wildcard pour le domaine des previews.',
    'preview.failed': 'Consultez leurs erreurs, puis poussez un correctif ou redéployez-les.',
    'preview.awaitingApproval': 'Relisez chaque commit, puis approuvez-le.',
    'preview.queued': 'Supprimez une preview, ou augmentez le maximum.',
    'preview.removalStuck': 'Consultez leurs erreurs, et les nœuds qui ont leurs volumes.',
  },
} as const;

/** The French texts about new images. */
export const imageWatchFr = {
  problems: {
    'service.newImage': 'Une nouvelle image est disponible pour {service} : {image}',
  },
  next: {
    'service.newImage':
      'Déployez-la quand vous le souhaitez. Pour un service d’une stack, modifiez le fichier Compose.',
  },
  events: {
    'service.imageAvailable': 'Une nouvelle image est disponible pour le service {name} : {image}',
  },
  notices: {
    'service.newImage': '{count} services ont une nouvelle image',
  },
} as const;

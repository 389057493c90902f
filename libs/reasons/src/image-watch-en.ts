/** The English texts about new images. */
export const imageWatchEn = {
  problems: {
    'service.newImage': 'A new image is available for {service}: {image}',
  },
  next: {
    'service.newImage': 'Deploy it when you are ready. For a service of a stack, change the Compose file.',
  },
  events: {
    'service.imageAvailable': 'A new image is available for service {name}: {image}',
  },
  notices: {
    'service.newImage': '{count} services have a new image',
  },
} as const;

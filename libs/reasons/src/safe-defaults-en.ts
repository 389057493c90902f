const NEXT = 'Deploy the service again.';

/** Texts about the restrictions that wait for the next deploy of a service. */
export const safeDefaultsEn = {
  effects: {
    'safeDefault.pluginVolume':
      'The anonymous volumes of plugins will need a name, or the label skep.disposable.',
    'safeDefault.localData':
      'Each task will stay on the node that has the files of its host paths and anonymous volumes.',
    'safeDefault.metadata':
      'The tasks will no longer reach the metadata service of a cloud, unless skep.network.allow-metadata is true.',
    'safeDefault.internalNetworks':
      'The tasks will no longer connect to anything outside their internal networks.',
    'safeDefault.dns': 'The tasks will no longer resolve outside names, because allow-to is none.',
    'safeDefault.bypass':
      'No port or route will bypass the access restrictions, unless it is marked as public.',
    'safeDefault.imageAccess':
      'The service will use only the images and registry credentials to which its project has access.',
  },
  problems: {
    'safeDefault.pluginVolume':
      'Each task of {self} gets a new, empty volume from a plugin, so its next deploy will be rejected.',
    'safeDefault.localData':
      '{self} can start on another node without the files of its host paths or anonymous volumes until its next deploy.',
    'safeDefault.internalNetworks':
      '{self} has only internal networks, but can reach the internet until its next deploy.',
    'safeDefault.dns':
      'The DNS queries of {self} leave the cluster despite allow-to: none, until its next deploy.',
    'safeDefault.metadata': '{self} can reach the metadata service of a cloud until its next deploy.',
    'safeDefault.bypass':
      'A published port or a route bypasses an access restriction of {self} or of a service next to it, so its next deploy will be rejected.',
    'safeDefault.imageAccess':
      '{self} may depend on registry credentials that its project does not have. Its next deploy checks the access to its images.',
  },
  next: {
    'safeDefault.pluginVolume':
      'Give the volume a name. If it is a cache, label the service skep.disposable.',
    'safeDefault.localData': NEXT,
    'safeDefault.internalNetworks': NEXT,
    'safeDefault.dns': NEXT,
    'safeDefault.metadata': NEXT,
    'safeDefault.bypass':
      'Remove the port or restrict the route. If it is meant to be open, set skep.public-ports or the route option public.',
    'safeDefault.imageAccess':
      'If an image is private, share credentials for its registry with the project. Then deploy the service again.',
  },
} as const;

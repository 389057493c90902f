const NEXT = 'Deploy the service again.';

/** Texts about the restrictions that wait for the next deploy of a service. */
export const safeDefaultsEn = {
  effects: {
    'safeDefault.localData':
      'Each task will stay on the node that has the files of its host paths and anonymous volumes.',
    'safeDefault.metadata':
      'The tasks will no longer reach the metadata service of a cloud, unless skep.network.allow-metadata is true.',
    'safeDefault.internalNetworks':
      'The tasks will no longer connect to anything outside their internal networks.',
    'safeDefault.dns': 'The tasks will no longer resolve outside names, because allow-to is none.',
  },
  problems: {
    'safeDefault.localData':
      '{self} can start on another node without the files of its host paths or anonymous volumes until its next deploy.',
    'safeDefault.internalNetworks':
      '{self} has only internal networks, but can reach the internet until its next deploy.',
    'safeDefault.dns':
      'The DNS queries of {self} leave the cluster despite allow-to: none, until its next deploy.',
    'safeDefault.metadata': '{self} can reach the metadata service of a cloud until its next deploy.',
  },
  next: {
    'safeDefault.localData': NEXT,
    'safeDefault.internalNetworks': NEXT,
    'safeDefault.dns': NEXT,
    'safeDefault.metadata': NEXT,
  },
} as const;

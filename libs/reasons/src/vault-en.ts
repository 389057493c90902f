/** The English texts about secrets from Vault. */
export const vaultEn = {
  problems: {
    'service.vaultFailing': 'Secret {secret} of {service} does not get new values from Vault: {error}',
  },
  next: {
    'service.vaultFailing':
      'Check the server, the path and the credential. Until then, the secret keeps its last value.',
  },
} as const;

/** The French texts about secrets from Vault. */
export const vaultFr = {
  problems: {
    'service.vaultFailing':
      'Le secret {secret} de {service} ne reçoit pas les nouvelles valeurs de Vault : {error}',
  },
  next: {
    'service.vaultFailing':
      'Vérifiez le serveur, le chemin et les identifiants. D’ici là, le secret garde sa dernière valeur.',
  },
} as const;

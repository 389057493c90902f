/** The English texts about previews. */
export const previewsEn = {
  problems: {
    'preview.serverFailing': 'The previews of {self} do not follow the Git server: {error}',
    'preview.certificateLimit':
      'Previews of {self} wait for certificates, because the rest of the weekly limit of the CA is reserved for production.',
    'preview.failed': 'Previews of {self} have failed: {names}.',
    'preview.awaitingApproval':
      'Previews of {self} come from a fork or a bot, and wait for approval: {names}.',
    'preview.queued': 'Previews of {self} wait, because the maximum number is reached: {names}.',
    'preview.removalStuck': 'The removal of previews of {self} does not finish: {names}.',
  },
  next: {
    'preview.serverFailing': 'Check the server and the token. Until then, the previews stay as they are.',
    'preview.certificateLimit': 'Upload a wildcard certificate for the domain of the previews.',
    'preview.failed': 'Check their errors, then push a fix or redeploy them.',
    'preview.awaitingApproval': 'Review each commit, then approve it.',
    'preview.queued': 'Remove a preview, or raise the maximum.',
    'preview.removalStuck': 'Check their errors, and the nodes that have their volumes.',
  },
} as const;

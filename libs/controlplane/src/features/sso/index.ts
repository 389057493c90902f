export { identityOf, type Claims } from './claims.ts';
export { auditOfSsoChange } from './sso-audit.ts';
export { ssoLoop, type Refresh, type SsoLoop } from './sso-controller.ts';
export { decryptSsoSecret, encryptSsoSecret } from './sso-secrets.ts';

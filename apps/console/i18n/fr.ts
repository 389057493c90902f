// The provider loads one catalogue at a time, as a single chunk.
export { fr as reasons } from '@skep/reasons/fr';

export { default as messages } from '../messages/fr.json';

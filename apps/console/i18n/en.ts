// The provider loads one catalogue at a time, as a single chunk.
export { en as reasons } from '@skep/reasons/en';

export { default as messages } from '../messages/en.json';

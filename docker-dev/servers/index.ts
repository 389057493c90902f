export { chooseAccelerator } from '../vm/machine.ts';
export { GATEWAY_ADDRESS } from './recipe.ts';
export { Servers, outside, type Server } from './servers.ts';

export { SleepController, type SleepPorts } from './sleep-controller.ts';

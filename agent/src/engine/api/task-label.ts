/** The label that marks a container as a task's, and identifies the task after a restart. */
export const TASK_ID_LABEL = 'com.docker.swarm.task.id';

export const SERVICE_ID_LABEL = 'com.docker.swarm.service.id';

/** The English texts about staged updates and sleeping services. */
export const trafficEn = {
  problems: {
    'service.staging': 'Starting the new revision next to the last good one.',
    'service.canary': 'The canary gets {weight}% of the requests.',
    'service.awaitingPromotion': 'The new revision of {self} waits for its promotion.',
    'service.canaryUnproven':
      'The canary of {self} stays at {weight}%: it has too few successful responses, or its results are too close to a limit.',
    'service.sleep.noDomain':
      '{self} never sleeps, because no service of its stack has both a domain and the label skep.sleep.',
    'service.sleep.tooLarge':
      '{self} never sleeps, because more than 100 services of its stack have the label skep.sleep.',
  },
  next: {
    'service.staging': 'No action is needed.',
    'service.canary': 'To abort it, roll back.',
    'service.awaitingPromotion': 'Test it, then promote it or roll back.',
    'service.canaryUnproven': 'Check its results. Then wait for more traffic, promote it or roll back.',
    'service.sleep.noDomain': 'Set the label on the service that has the domain.',
    'service.sleep.tooLarge': 'Split the stack.',
  },
  events: {
    'rollout.step': 'The canary of {name} gets {weight}% of the requests.',
    'rollout.awaiting-promotion': 'The new revision of {name} waits for its promotion.',
    'rollout.promoted': '{by} promoted the update of {name}.',
    'service.slept': '{name} sleeps after {idle} without requests.',
    'service.woke': '{name} is waking.',
  },
} as const;

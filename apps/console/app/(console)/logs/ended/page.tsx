import { EndedTasksScreen } from '../../../../features/logs/ended-tasks-screen.tsx';

export default function EndedTasksPage() {
  return <EndedTasksScreen />;
}

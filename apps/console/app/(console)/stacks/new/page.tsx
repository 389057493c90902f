import { NewStackScreen } from '../../../../features/stacks/editor/new-stack-screen.tsx';

export default function NewStackPage() {
  return <NewStackScreen />;
}

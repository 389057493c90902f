import { AddNodeScreen } from '../../../../features/nodes/join/add-node-screen.tsx';

export default function AddNodePage() {
  return <AddNodeScreen />;
}

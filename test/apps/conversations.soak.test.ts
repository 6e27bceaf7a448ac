import { describeConversations } from './support/describe-conversations.ts';

describeConversations({ users: 200, staySeconds: 120, nodes: 3 });

import { describeConversations } from './support/describe-conversations.ts';

describeConversations({ users: 4, staySeconds: 20, heartbeatSeconds: 11 });

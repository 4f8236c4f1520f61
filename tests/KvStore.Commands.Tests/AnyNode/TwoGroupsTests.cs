using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.AnyNode;

public sealed class TwoGroupsTests() : AnyNodeSpec(new TestGroups());

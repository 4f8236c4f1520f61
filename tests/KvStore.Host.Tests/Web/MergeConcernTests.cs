using KvStore.Node.Observation;

namespace KvStore.Host.Tests.Web;

public sealed class MergeConcernTests
{
    [Fact]
    public void The_doctor_reports_writes_that_a_merge_has_discarded()
    {
        var status = Statuses.Well with { Replication = Statuses.Well.Replication with { Conflicts = 2 } };

        Concerns.All(status).Except(Concerns.All(Statuses.Well)).ShouldHaveSingleItem().Text
            .ShouldStartWith("2 acknowledged writes were discarded for concurrent ones; kv conflicts");
    }
}

namespace KvStore.Architecture.Tests;

public sealed class ReleasedApiTests
{
    [Fact]
    public void Every_released_member_that_StoreNode_exposes_keeps_its_signature()
    {
        var exposed = ExposedApi.Read(Project.Named("KvStore.Node").Output);
        if (Environment.GetEnvironmentVariable("KV_RELEASE") is { Length: > 0 } release)
        {
            File.AppendAllLines(
                Path.Combine(Repository.Root, "tests", "Released", "store-node.txt"),
                ["", $"# Released in {release}", .. exposed.Except(ReleasedList.Read("store-node.txt"))]);
        }
        ReleasedList.ShouldBeKept("store-node.txt", exposed);
    }
}

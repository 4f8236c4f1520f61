namespace KvStore.Architecture.Tests;

public sealed class ReleasedApiTests
{
    private static readonly string[] Packages =
    [
        "KvStore.Hosting", "KvStore.AkkaHosting", "KvStore.Aspire", "KvStore.Testing", "KvStore.AkkaCoordination",
        "KvStore.AkkaPersistence", "KvStore.DataProtection",
    ];

    [Fact]
    public void Every_released_member_of_the_hosting_packages_keeps_its_signature() =>
        ReleasedList.ShouldBeKept("hosting.txt", Packages.Select(Project.Named).SelectMany(ExposedApi.Read));
}

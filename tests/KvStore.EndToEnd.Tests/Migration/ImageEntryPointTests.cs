using System.Runtime.Versioning;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Migration;

/// <summary>The image's entry point as a process, with this build's node and a temporary volume.</summary>
[SupportedOSPlatform("linux")]
public sealed class ImageEntryPointTests
{
    private const string Secret = "s3cret";

    [Theory]
    [InlineData($"VALKEY_EXTRA_FLAGS=--requirepass {Secret}", "valkey-server")]
    [InlineData($"REDIS_PASSWORD={Secret}", "")]
    [InlineData($"P={Secret}", "sh -c 'exec redis-server --requirepass \"$P\"'")]
    public async Task A_container_for_another_image_keeps_its_password(string variable, string command)
    {
        var folder = DataFolders.Next();
        var entry = await InstallAsync(folder);
        var ofImage = (await File.ReadAllLinesAsync(Path.Combine(Repository.Root, "Dockerfile")))
            .Where(static line => line.StartsWith("ENV ", StringComparison.Ordinal))
            .Select(static line => line["ENV ".Length..]);
        var script = $"export NODE=\"$*\" PATH=\"{folder}:$PATH\"; exec '{entry}' {command}";

        await using var node = await NodeUnderTest.StartByAsync(
            ["env", .. ofImage, variable, "sh", "-c", script, "sh"], "n1");

        (await node.AskAsync("SET k v")).ShouldStartWith("-NOAUTH");
        (await node.AskAsync($"AUTH {Secret}")).ShouldStartWith("+OK");
        node.Output.ShouldNotContain(Secret);
    }

    private static async Task<string> InstallAsync(string folder)
    {
        var entry = Path.Combine(folder, "entrypoint");
        var text = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "ops", "image-entrypoint.sh"));
        await File.WriteAllTextAsync(entry, text
            .Replace("/data", folder, StringComparison.Ordinal)
            .Replace("/app/KvStore.Host node", "$NODE", StringComparison.Ordinal));
        File.SetUnixFileMode(entry, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        File.CreateSymbolicLink(Path.Combine(folder, "redis-server"), entry);
        return entry;
    }
}

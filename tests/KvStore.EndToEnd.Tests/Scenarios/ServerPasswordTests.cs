using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Scenarios;

/// <summary>The server program's errors do not repeat a password. PasswordMaskTests has the forms.</summary>
public sealed class ServerPasswordTests
{
    [Theory]
    [InlineData("check redis://ann:hunter2@127.0.0.1")]
    [InlineData("check --password hunter2")]
    [InlineData("check --password=hunter2")]
    [InlineData("check --set kv.clients.password hunter2")]
    [InlineData("local --requirepass hunter2")]
    [InlineData("node --gateway-port redis://:hunter2@127.0.0.1")]
    [InlineData("check --set kv.metrics.otlp=grpc://ann:hunter2@127.0.0.1")]
    public async Task A_refused_argument_is_quoted_without_its_password(string words)
    {
        await using var server = ProductProcess.Start("KvStore.Host", words.Split(' '));

        (await server.WaitForExitAsync()).ShouldBe(2, server.Output);

        server.Output.ShouldContain("***");
        server.Output.ShouldNotContain("hunter2");
    }
}

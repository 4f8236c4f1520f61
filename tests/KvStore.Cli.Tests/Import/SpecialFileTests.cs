using System.IO.Pipes;
using KvStore.Migration.Import.Writing;

namespace KvStore.Cli.Tests.Import;

/// <summary>Inputs that have no length, or no end.</summary>
public sealed class SpecialFileTests : IDisposable
{
    private readonly StoreServer _server = new();

    public void Dispose() => _server.Dispose();

    [LinuxTheory]
    [InlineData("import", "--format=csv")]
    [InlineData("import", "--format=aof")]
    [InlineData("backup", "--check")]
    public async Task An_endless_device_is_refused(string verb, string option)
    {
        (await _server.RunAsync(verb, "/dev/zero", option)).ShouldBe(1);

        _server.Kv.Error.ShouldStartWith("kv: /dev/zero is a device");
    }

    [LinuxTheory]
    [InlineData("restore", "--merge")]
    [InlineData("backup", "--check")]
    public async Task A_backup_in_a_pipe_is_refused(string verb, string option)
    {
        await using var pipe = new AnonymousPipeServerStream(PipeDirection.Out);

        (await _server.RunAsync(verb, $"/dev/fd/{pipe.GetClientHandleAsString()}", option)).ShouldBe(1);

        _server.Kv.Error.ShouldContain("is a pipe; save its data to a file first");
        pipe.DisposeLocalCopyOfClientHandle();
    }

    [Fact]
    public async Task An_empty_name_is_refused()
    {
        (await _server.RunAsync("export", "")).ShouldBe(3);

        _server.Kv.Error.ShouldStartWith("kv: export was given an empty name");
    }

    [Fact]
    public async Task A_pipe_does_not_fill_the_disk()
    {
        using var input = new MemoryStream(new byte[950_000]);

        var error = await Should.ThrowAsync<IOException>(
            () => ScratchFile.CopyAsync(input, "standard input", freeBytes: 1_000_000));

        error.Message.ShouldContain("standard input exceeds the 900000 bytes");
    }
}

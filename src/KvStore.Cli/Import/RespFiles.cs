using System.Text;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Follow;
using KvStore.Migration.Import.Records;
using KvStore.Migration.Import.Redis;
using KvStore.Migration.Import.Scripts;
using KvStore.Migration.Import.Text;
using KvStore.Migration.Import.Writing;

namespace KvStore.Cli.Import;

/// <summary>Files of commands in RESP: a server's log, or the input of <c>redis-cli --pipe</c>.</summary>
internal static class RespFiles
{
    private const int SniffedBytes = 1024;

    public static bool IsResp(TextFile text) =>
        RdbHeader.IsAppendOnlyFile(Encoding.UTF8.GetBytes(text.ReadStart(SniffedBytes)));

    /// <summary>A temporary copy without an editor's byte order mark or UTF-16; null if none is needed.</summary>
    public static async Task<Stream?> CopyAsPlainAsync(TextFile text, string name)
    {
        if (text.IsPlainUtf8 || !IsResp(text))
            return null;
        var copy = ScratchFile.Create();
        try
        {
            await text.OpenUtf8().CopyToAsync(copy);
            return copy;
        }
        catch (DecoderFallbackException)
        {
            await copy.DisposeAsync();
            throw new FailedException($"nothing was imported: {name}, {text.Invalid().Message}");
        }
    }

    /// <summary>Whether it has a command that a server would not have logged, such as a relative expiry.</summary>
    public static bool IsFromClient(Stream file)
    {
        try
        {
            // A log begins with SELECT, and before Redis 7.0 it may have scripts.
            var mayBeLog = CommandFile.ReadResp(file).Take(1).Any(static command => command.Name == "SELECT");
            return CommandFile.ReadResp(file).Any(command => ReplicatedCommand.HasRelativeExpiry(command.Words)
                || (!mayBeLog && ReplicatedCommand.IsReplacedByEffects(command.Name)));
        }
        catch (DamagedInputException)
        {
            // The import of an AOF names the damage.
            return false;
        }
    }
}

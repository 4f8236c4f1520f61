using KvStore.Backup;
using KvStore.Backup.Publishing;
using KvStore.Commands.Values;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Writing;

/// <summary>A large collection whose commands are gathered here, and which the node then publishes whole.</summary>
internal sealed class PublishedKey(
    KeyPublisher publisher, CommandPipeline pipeline, ImportReport report, byte[] key, StagedKey staged) : ILargeKey
{
    private readonly List<int> _claims = [];
    private int _commands;

    /// <inheritdoc/>
    public string? Refusal { get; private set; }

    /// <inheritdoc/>
    public MemberRuns? Runs { get; init; }

    /// <inheritdoc/>
    public void Write(ReadOnlySpan<byte> command, IReadOnlyList<byte[]> words, int members)
    {
        if (Refusal is not null)
            return;
        Runs?.Flush();
        if (command.SequenceEqual("XCLAIM"u8))
            _claims.Add(_commands);
        _commands++;
        // The members of APPEND are bytes.
        staged.Add([command.ToArray(), key, .. words], Math.Clamp(members, 1, words.Count));
        SendIfFull();
    }

    /// <inheritdoc/>
    public void SendIfFull()
    {
        if (Refusal is null && staged.Cost > publisher.StageBytes)
            Publish(isComplete: false);
    }

    /// <inheritdoc/>
    public void Commit()
    {
        Runs?.Flush();
        if (Refusal is null)
            Publish(isComplete: true);
        if (Refusal is null)
            report.LostPendingEntries += _claims.Count(claim => !staged.HadEffect(claim));
    }

    /// <inheritdoc/>
    public void Discard()
    {
        if (staged.Parts > 0 && StagedCommands.IsUnfinished(pipeline.Ask("PEXPIRETIME"u8, key).Integer))
            pipeline.Ask("DEL"u8, key);
    }

    private void Publish(bool isComplete)
    {
        try
        {
#pragma warning disable VSTHRD002 // Sources pass spans, so they cannot await.
            publisher.PublishAsync(staged, isComplete).GetAwaiter().GetResult();
#pragma warning restore VSTHRD002
            Refusal = staged.IsKept ? SkipReason.Exists : null;
        }
        catch (KeyRefusedException error)
        {
            Refusal = ImportTarget.SkipReasonOf(error.Reply) ?? throw new FailedException(error.Message, error.Reply);
        }
        catch (BackupException error)
        {
            throw new FailedException(error.Message);
        }
    }
}

namespace KvStore.Core.Storage.Cold;

/// <summary>A cold value whose read has failed or is overdue. Commands wait for it while it may still come.</summary>
/// <param name="name">Its storage key.</param>
/// <param name="cause">What went wrong.</param>
internal sealed class DamagedValue(byte[] name, string cause) : Wait("disk")
{
    public byte[] Name => name;

    /// <summary>True if its read is still in flight, so that it may come without a peer.</summary>
    public bool IsOverdue { get; init; }

    /// <summary>How often the peers were asked for it.</summary>
    public int Requests { get; set; }

    /// <summary>When it is due to be asked for again.</summary>
    public long RetryAtMs { get; set; }

    /// <summary>True once commands fail instead of waiting. The peers are still asked.</summary>
    public bool IsGivenUp { get; private set; }

    public UnreadableValueException Error => new(name, cause) { Damage = this };

    public void GiveUp()
    {
        IsGivenUp = true;
        End();
    }
}

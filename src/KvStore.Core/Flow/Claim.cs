namespace KvStore.Core.Flow;

/// <summary>One client's share of a <see cref="Flow.Credit"/>, and its wait for more.</summary>
public sealed class Claim(Credit credit) : Wait(credit.Reason)
{
    /// <summary>The credit.</summary>
    public Credit Credit => credit;

    /// <summary>The bytes that the credit keeps for it, from its grant until <see cref="EndTurn"/>.</summary>
    public long GrantedBytes { get; internal set; }

    /// <summary>The bytes that it has in use.</summary>
    public long HeldBytes { get; internal set; }

    /// <summary>True from its grant until <see cref="EndTurn"/>.</summary>
    public bool HasTurn => GrantedBytes > 0;

    internal long WantedBytes { get; private set; }

    /// <summary>Its place in the fair order, which it keeps while it is out of the queue.</summary>
    internal (long Bytes, long Order)? Place { get; set; }

    /// <summary>Makes it a wait for so many bytes in all, which <see cref="Credit.Join"/> then queues.</summary>
    public Claim Ask(long bytes)
    {
        (WantedBytes, Place, IsOver, IsSlow) = (Math.Max(bytes, 1), null, false, true);
        return this;
    }

    /// <summary>Sets <see cref="HeldBytes"/>.</summary>
    public void Hold(long bytes) => credit.Set(this, GrantedBytes, bytes);

    /// <summary>Gives the granted bytes back, once the real ones are counted.</summary>
    public void EndTurn() => credit.Set(this, grantedBytes: 0, HeldBytes);

    /// <summary>Leaves the queue, and gives everything back.</summary>
    public void Release()
    {
        Cancel();
        credit.Set(this, grantedBytes: 0, heldBytes: 0);
        // The next claim may fit where this one did not.
        credit.OnFreed();
    }

    /// <inheritdoc/>
    public override bool Test()
    {
        if (!IsOver)
            credit.Join(this);
        return IsOver || credit.TryGrant(only: this);
    }

    /// <inheritdoc/>
    public override void Cancel()
    {
        credit.Leave(this);
        End();
    }
}

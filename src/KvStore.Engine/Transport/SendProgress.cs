using System.Net.Sockets;

namespace KvStore.Engine.Transport;

/// <summary>
/// Tells whether a connection is working off a backlog, which statuses may then overtake. They do not overtake one that
/// is stuck, or a node whose data goes nowhere would count as alive. Used by the association's writer.
/// </summary>
internal sealed class SendProgress(TimeProvider time)
{
    /// <summary>Less is no backlog, and less within <see cref="Patience"/> is no progress.</summary>
    private const long StepBytes = 64 * 1024;

    /// <summary>A backlog that would take more seconds than this is stuck too: commands time out behind it.</summary>
    private const long MaxSteps = 6;

    // struct tcp_info of <linux/tcp.h>: tcpi_bytes_acked and tcpi_notsent_bytes.
    private const int TcpInfo = 11;
    private const int AcknowledgedAt = 120;
    private const int UnsentAt = 144;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private long _sentBytes;
    private long _judgedAt = time.GetTimestamp();
    private bool _isMoving = true;

    /// <summary>Adds the kernel's buffer, which may hold megabytes, to a sender's counts. Only Linux tells.</summary>
    public static (long Sent, long Waiting) WithKernel(Socket socket, (long Sent, long Waiting) bytes)
    {
        Span<byte> info = stackalloc byte[UnsentAt + sizeof(int)];
        try
        {
            if (!OperatingSystem.IsLinux()
                || socket.GetRawSocketOption((int)ProtocolType.Tcp, TcpInfo, info) < info.Length)
                return bytes;
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            return bytes;
        }
        return (BitConverter.ToInt64(info[AcknowledgedAt..]), bytes.Waiting + BitConverter.ToInt32(info[UnsentAt..]));
    }

    /// <summary>Whether bytes wait in this process although the kernel has sent all that it was given.</summary>
    public static bool IsHeldHere((long Sent, long Waiting) own, (long Sent, long Waiting) withKernel) =>
        OperatingSystem.IsLinux() && own.Waiting > 0 && withKernel.Waiting == own.Waiting;

    /// <summary>Takes the connection's current counts.</summary>
    public bool IsMovingBacklog((long Sent, long Waiting) bytes)
    {
        var hasMoved =
            bytes.Waiting < StepBytes || bytes.Sent - _sentBytes >= Math.Max(StepBytes, bytes.Waiting / MaxSteps);
        if (hasMoved || time.GetElapsedTime(_judgedAt) >= Patience)
            (_isMoving, _sentBytes, _judgedAt) = (hasMoved, bytes.Sent, time.GetTimestamp());
        return bytes.Waiting >= StepBytes && _isMoving;
    }
}

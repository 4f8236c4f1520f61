using System.Buffers.Binary;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace KvStore.Loop;

/// <summary>Linux's way to wait for many files at once, epoll(7), with an eventfd(2) that ends the wait.</summary>
internal sealed unsafe partial class Epoll : IPoller
{
    private const int CloseOnExec = 0x80000;
    private const PollEvents EdgeTriggered = (PollEvents)0x80000000;
    private const int Interrupted = 4;
    private const int AddCall = 1;
    private const int RemoveCall = 2;
    private const int ChangeCall = 3;

    /// <summary>So many files are reported by one wait; the others are by the next.</summary>
    private const int MaxReady = 512;

    /// <summary>Files are named by what comes with their events. This name is the waker's.</summary>
    private const long WakerName = 0;

    /// <summary>The kernel packs the structure of an event on x64 only: events 4, name 8.</summary>
    private static readonly int NameOffset = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 4 : 8;
    private static readonly int EventBytes = NameOffset + sizeof(long);

    private readonly SafeFileHandle _poll;
    private readonly Doorbell _waker;
    private readonly byte[] _ready = GC.AllocateArray<byte>(MaxReady * EventBytes, pinned: true);

    /// <summary>Opens it.</summary>
    /// <exception cref="IOException">The process has no file descriptors left.</exception>
    public Epoll()
    {
        _poll = Opened(epoll_create1(CloseOnExec), "epoll_create1");
        _waker = new Doorbell();
        // Each ring is reported once, so no read has to reset it.
        Call(AddCall, (int)_waker.File!.DangerousGetHandle(), PollEvents.Read | EdgeTriggered, WakerName);
    }

    public void Add(Socket socket, PollEvents events, long name) => Call(AddCall, (int)socket.Handle, events, name);

    public void Change(Socket socket, PollEvents events, long name) =>
        Call(ChangeCall, (int)socket.Handle, events, name);

    public void Remove(Socket socket) => Call(RemoveCall, (int)socket.Handle, PollEvents.None, WakerName);

    public void Wake() => _waker.Ring();

    public int Wait(int timeoutMs)
    {
        fixed (byte* ready = _ready)
        {
            var count = epoll_wait(_poll, ready, MaxReady, timeoutMs);
            if (count >= 0)
                return count;
            var error = Marshal.GetLastPInvokeError();
            return error == Interrupted ? 0 : throw Error("epoll_wait", error);
        }
    }

    public bool Ready(int index, out long name, out PollEvents events)
    {
        var entry = _ready.AsSpan(index * EventBytes, EventBytes);
        events = (PollEvents)BinaryPrimitives.ReadUInt32LittleEndian(entry);
        name = BinaryPrimitives.ReadInt64LittleEndian(entry[NameOffset..]);
        return name != WakerName;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _poll.Dispose();
        _waker.Dispose();
    }

    internal static SafeFileHandle Opened(int descriptor, string call) => descriptor >= 0
        ? new SafeFileHandle(descriptor, ownsHandle: true)
        : throw Error(call, Marshal.GetLastPInvokeError());

    private static IOException Error(string call, int error) =>
        new($"{call} failed: {Marshal.GetPInvokeErrorMessage(error)}");

    private void Call(int operation, int file, PollEvents events, long name)
    {
        Span<byte> entry = stackalloc byte[EventBytes];
        BinaryPrimitives.WriteUInt32LittleEndian(entry, (uint)events);
        BinaryPrimitives.WriteInt64LittleEndian(entry[NameOffset..], name);
        fixed (byte* pointer = entry)
        {
            if (epoll_ctl(_poll, operation, file, pointer) != 0)
                throw Error("epoll_ctl", Marshal.GetLastPInvokeError());
        }
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int epoll_create1(int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int epoll_ctl(SafeFileHandle poll, int operation, int file, byte* entry);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int epoll_wait(SafeFileHandle poll, byte* ready, int max, int timeoutMs);
}

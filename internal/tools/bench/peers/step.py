"""PyTorch's side of a training step."""
import os
import sys
import time
import timeit

import torch

sys.path.append("loss/testdata")

import harness
import loss_reference  # it makes float64 the default
import networks

torch.set_default_dtype(torch.float32)

LAYOUTS = {"contiguous": torch.contiguous_format, "channels_last": torch.channels_last}
MARGINAL_FLOOR = 1e-6  # of the target of a natural update


class Network:
    """A network and its images, in one of the two memory layouts, and in float32 or mixed precision."""

    def __init__(self, config, folder, name):
        self.model = networks.build(config, os.path.join(folder, name + ".safetensors"))
        self.images = networks.read_images(os.path.join(folder, name + ".images"), config["size"])
        self.moments = {}  # the optimiser's, by parameter
        self.use("contiguous")

    def forward(self, images):
        with torch.autocast("cpu", torch.bfloat16, enabled=self.mixed):
            return self.model(images).float()

    def use(self, layout, mixed=False):
        self.mixed = mixed
        self.model.to(memory_format=LAYOUTS[layout])
        self.images = self.images.contiguous(memory_format=LAYOUTS[layout])
        for parameter, state in self.moments.items():  # the fused update takes them to lie as their parameter does
            for key in ("exp_avg", "exp_avg_sq"):
                state[key] = torch.empty_like(parameter).copy_(state[key])


class Prior:
    """The prior mutual information with product joint, conditional posterior and natural update, in float64."""

    def __init__(self, spec):
        matrix = lambda v: torch.tensor(v, dtype=torch.float64).reshape(len(spec["weights"]), -1)
        self.m, self.d, self.a = (matrix(spec[k]) for k in ("m", "d", "a"))
        self.w = torch.tensor(spec["weights"], dtype=torch.float64)
        self.rate, self.tau_t, self.tau_s = spec["rate"], spec["teacher_temperature"], spec["student_temperature"]

    def follow(self, p):
        """The natural-gradient step of m and d, before the loss is taken."""
        dz = self.rate * (torch.log(torch.clamp(p.sum(0), min=MARGINAL_FLOOR)) - self.log())
        q = (self.w[:, None] ** 2 * (1 + self.a**2)).sum(0)
        self.m = self.m + self.w[:, None] * dz / q
        self.d = self.d + self.w[:, None] * self.a * dz / q

    def log(self):
        return loss_reference.log_prior(self.m, self.d, self.a, self.w)

    def loss(self, teacher, student):
        log = loss_reference.log
        t, s = loss_reference.distributions(teacher.double(), student.double(), self.tau_t, self.tau_s)
        p = loss_reference.joint(t, s, "product")
        with torch.no_grad():
            self.follow(p)
        posterior = log(p) - log(p.sum(1, keepdim=True))
        return (p * (self.log()[None, :] - posterior)).sum()


class Step:
    """One step: the teacher's forward pass, the student's, the loss, the student's backward pass, AdamW."""

    def __init__(self, spec):
        self.teacher = Network(spec["teacher"], spec["folder"], "teacher")
        self.student = Network(spec["student"], spec["folder"], "student")
        self.teacher.model = networks.frozen(self.teacher.model)
        self.student.model.train()
        self.spec = spec
        self.networks = {"teacher": self.teacher, "student": self.student}
        o = self.spec["optimizer"]
        self.prior = self.objective()
        decay, rest = [], []
        for p in self.student.model.parameters():
            (decay if p.dim() > 1 else rest).append(p)
        groups = [{"params": decay, "weight_decay": o["weight_decay"]}, {"params": rest, "weight_decay": 0.0}]
        self.optimizer = torch.optim.AdamW(groups, lr=o["rate"], betas=(o["beta1"], o["beta2"]), eps=o["epsilon"], fused=True)
        self.student.moments = self.optimizer.state

    def objective(self):
        return Prior(self.spec["prior"])

    def teach(self):
        with torch.no_grad():
            return self.teacher.forward(self.teacher.images)

    def learn(self, teacher, lanes=1):
        self.optimizer.zero_grad(set_to_none=True)
        parts = [self.student.forward(x) for x in self.student.images.chunk(lanes)]
        loss = self.prior.loss(teacher, parts[0] if lanes == 1 else torch.cat(parts))
        loss.backward()
        self.optimizer.step()
        return loss.item()

    def run(self):
        return self.learn(self.teach())

    def check(self, lanes):
        """The losses of the first two steps, each in another layout. With several
        lanes the student sees its batch in as many parts, each with batch norms of its own, as lanes do."""
        losses = []
        for layout in LAYOUTS:
            self.use(layout)
            losses.append(self.learn(self.teach(), lanes))
        return losses

    def use(self, *form):
        for n in self.networks.values():
            n.use(*form)

    def parts(self, form):
        """The two parts of a step that have a layout and a precision of their own."""
        self.use(*form)
        teacher = self.teach()
        return {"teacher": self.teach, "student": lambda: self.learn(teacher)}


class Divergence:
    """The loss kl."""

    def __init__(self, spec):
        self.temperature = spec["teacher_temperature"]

    def loss(self, teacher, student):
        return torch.nn.functional.kl_div(student.log_softmax(1), (teacher / self.temperature).softmax(1), reduction="batchmean")


class Bands:
    """The cross-entropy with a mask in which the rows of cells have the classes in turn."""

    def loss(self, _, student):
        images, classes, rows, columns = student.shape
        labels = (torch.arange(rows) % classes)[:, None].expand(images, rows, columns)
        return torch.nn.functional.cross_entropy(student, labels)


class Background:
    """YOLOX's loss for images without objects, divided as Pupil divides it."""

    def loss(self, _: torch.Tensor, student: torch.Tensor) -> torch.Tensor:
        return torch.nn.functional.softplus(student[:, -1]).sum() / (3 * len(student))


class Tuning(Step):
    """A step on answers that are known. The student keeps its first stages, and the statistics of its norms."""

    def __init__(self, spec):
        super().__init__(spec)
        self.answers = super().teach()
        self.networks = {"student": self.student}
        networks.freeze_stages(self.student.model, spec["frozen"])

    def objective(self):
        if self.spec["student"]["architecture"] == "yolox_nano":
            return Background()
        return Bands() if self.spec["student"].get("decoder") else Divergence(self.spec["prior"])

    def teach(self):
        return self.answers

    def parts(self, form):
        self.use(*form)
        return {"student": self.run}


class Trainer(harness.Peer):
    def open(self, spec, lanes):
        torch.set_num_threads(lanes)
        torch.set_num_interop_threads(1)
        self.step = Tuning(spec) if spec["frozen"] else Step(spec)
        self.run = self.step.run
        return self.step.check(lanes)

    def optimise(self, compile, bfloat16):
        """Gives each network the layout and precision that take the least CPU time, which other programs disturb less than the wall clock."""
        forms = [(layout, mixed) for layout in LAYOUTS for mixed in {False, bfloat16}]
        spent = {name: {} for name in self.step.networks}
        for form in forms:
            for name, part in self.step.parts(form).items():
                spent[name][form] = min(timeit.repeat(part, timer=time.process_time, repeat=2, number=1))
        for name, network in self.step.networks.items():
            network.use(*min(forms, key=spent[name].get))
            print(name, "in bfloat16" if network.mixed else "in float32", file=sys.stderr)
            if compile:
                from torch._inductor import config

                config.freezing = True  # folds the constants of frozen networks, and lays them out for oneDNN
                network.model.compile()
        self.run()


Trainer().serve()
